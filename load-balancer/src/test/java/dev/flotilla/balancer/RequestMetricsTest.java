package dev.flotilla.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.call.TxnPath;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.common.operation.CommandOperation;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RequestMetricsTest {
  private static final int GROUP = 1;

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final RequestMetrics metrics = new RequestMetrics(registry, Map.of(GROUP, "g1"));

  private double requests(OutcomeCode outcome) {
    return registry
        .get("flotilla_balancer_requests")
        .tags("op", Op.of(CommandOperation.PUT).text(), "group", "g1", "outcome", outcome.text())
        .counter()
        .count();
  }

  private long timed() {
    return registry
        .get("flotilla_balancer_request_duration")
        .tag("op", Op.of(CommandOperation.PUT).text())
        .timer()
        .count();
  }

  @Test
  void anAnswerIsCountedAndTimed() {
    metrics.finished(
        Op.of(CommandOperation.PUT),
        new KvAnswer.Written(GROUP, 3, 7, false),
        Duration.ofMillis(2).toNanos());
    assertThat(requests(OutcomeCode.APPLIED)).isOne();
    assertThat(timed()).isOne();
  }

  /** Timing immediate rejections would improve the median latency during an outage. */
  @Test
  void anImmediatelyRefusedRequestIsCountedButNotTimed() {
    metrics.refused(
        Op.of(CommandOperation.PUT),
        new KvAnswer.Failed(GROUP, 3, FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED, "no leader"));
    assertThat(requests(OutcomeCode.NOT_APPLIED)).isOne();
    assertThat(timed()).isZero();
  }

  @Test
  void aTransactionIsCountedOnceAndItsStepsAreNot() {
    KvAnswer locked =
        new KvAnswer.Failed(GROUP, 3, FailureCode.KEY_LOCKED, OutcomeCode.NOT_APPLIED, "locked");
    metrics.attemptQueued();
    metrics.attemptBegun();
    metrics.attemptBegun();
    metrics.finished(Op.of(CommandOperation.PREPARE), locked, 1);
    metrics.finished(Op.TXN, locked, 1);
    metrics.transactionEnded(TxnPath.SEVERAL_GROUPS, locked);

    assertThat(count("transactions", "path", "several_groups", "outcome", "not_applied")).isOne();
    assertThat(count("failures", "code", "key_locked")).isOne();
    assertThat(count("transaction_attempts")).isEqualTo(2);
    assertThat(count("transaction_waits")).isOne();
  }

  private double count(String name, String... tags) {
    return registry.get("flotilla_balancer_" + name).tags(tags).counter().count();
  }

  @Test
  void metersComeAndGoWithTheirGroups() {
    metrics.updateGroups(Map.of(2, "g2"));
    metrics.redirected(GROUP);
    metrics.redirected(2);
    assertThat(registry.getMeters()).noneMatch(meter -> "g1".equals(meter.getId().getTag("group")));
    assertThat(registry.get("flotilla_balancer_redirects").tag("group", "g2").counter().count())
        .isOne();
  }
}
