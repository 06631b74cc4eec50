package dev.flotilla.balancer.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.RequestMetrics;
import dev.flotilla.balancer.load.RecentLoad;
import dev.flotilla.balancer.view.Traffic.Rates;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.QueryOperation;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TrafficMeterTest {
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final RequestMetrics metrics = new RequestMetrics(registry, Map.of(1, "g1", 2, "meta"));
  private long nanos;
  private final TrafficMeter meter =
      new TrafficMeter(registry, () -> 3, () -> RecentLoad.NONE, () -> nanos);

  private void answered(Op op, int times, Duration each) {
    for (int i = 0; i < times; i++) {
      metrics.finished(op, new KvAnswer.Written(1, 3, 7, false), each.toNanos());
    }
  }

  @Test
  void ratesAreOfTheTimeSinceTheLastCall() {
    answered(Op.of(CommandOperation.PUT), 100, Duration.ofMillis(1));
    nanos += Duration.ofSeconds(1).toNanos();
    assertThat(meter.get().byGroup()).containsEntry("g1", new Rates(0, 100, 0));
    answered(Op.of(CommandOperation.PUT), 20, Duration.ofMillis(1));
    answered(Op.of(QueryOperation.GET), 40, Duration.ofMillis(1));
    metrics.retried(1, RetryReason.NODE_LOST);
    metrics.refused(
        Op.of(CommandOperation.PUT),
        new KvAnswer.Failed(1, 3, FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED, "no leader"));
    nanos += Duration.ofSeconds(2).toNanos();
    Traffic traffic = meter.get();
    assertThat(traffic.perOp()).containsEntry("put", 10.5).containsEntry("get", 20.0);
    assertThat(traffic.byGroup()).containsEntry("g1", new Rates(20, 10.5, 0.5));
    assertThat(traffic.failed()).isEqualTo(0.5);
    assertThat(traffic.retries()).isEqualTo(0.5);
    assertThat(traffic.inFlight()).isEqualTo(3);
  }

  @Test
  void theBalancersOwnFailuresAtMetaAreNotThoseOfCallers() {
    metrics.refused(
        Op.MVCC_QUERY,
        new KvAnswer.Failed(2, 0, FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED, "no leader"));
    nanos += Duration.ofSeconds(1).toNanos();
    Traffic traffic = meter.get();
    assertThat(traffic.failed()).isZero();
    assertThat(traffic.byGroup()).containsEntry("meta", new Rates(1, 0, 1));
  }

  @Test
  void latenciesAreEstimatedFromTheBucketsThatPrometheusSees() {
    answered(Op.of(CommandOperation.PUT), 1_000, Duration.ofSeconds(3));
    assertThat(meter.get().latency()).isNotNull();
    assertThat(meter.get().latency()).isNull();
    answered(Op.of(CommandOperation.PUT), 90, Duration.ofNanos(1_500_000));
    answered(Op.of(QueryOperation.GET), 10, Duration.ofMillis(40));
    Traffic.Latency latency = meter.get().latency();
    assertThat(latency).isNotNull();
    assertThat(latency.p50()).isBetween(1_000L, 2_000L);
    assertThat(latency.p99()).isBetween(25_000L, 50_000L);
  }
}
