package dev.flotilla.balancer.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.load.LimitMonitor.Kind;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.admission.QueuedTicket;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Finding;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the way from the use of a limit to the text of its finding. */
final class LimitMonitorTest {
  private static final int MAX = 40_000;
  private static final int SHARE = 10_000;
  private static final long MIB = 1 << 20;

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final LimitMonitor monitor = new LimitMonitor(registry).named("b1");
  private LimitUse use = LimitUse.of(0, MAX);
  private long second;

  private static LimitUse heldBy(Map<String, Integer> callers) {
    return LimitUse.of(callers.values().stream().mapToInt(n -> n).sum(), MAX, callers, SHARE);
  }

  /** Takes one sample per second, and returns the findings of the last. */
  private List<String> findingsAfter(int samples) {
    ClusterView view = ClusterView.EMPTY;
    for (int i = 0; i < samples; i++, second++) {
      view = view.withNearlyFull(monitor.sample(TimeUnit.SECONDS.toNanos(second), 1_000 * second));
    }
    Diagnosis diagnosis = view.diagnosis();
    assertThat(diagnosis.isServing()).isTrue();
    return diagnosis.findings().stream().map(Finding::text).toList();
  }

  @Test
  void nearlyFullShareNamesCallerUntilUseEnds() {
    monitor.add("waiting", Kind.HELD, () -> use);
    use = heldBy(Map.of("user app", 7_999, "10.0.0.7", 5));
    assertThat(findingsAfter(60)).isEmpty();

    use = heldBy(Map.of("user app", 8_000, "10.0.0.7", 5));
    assertThat(findingsAfter(5)).isEmpty();
    assertThat(findingsAfter(1))
        .containsExactly(
            "b1: user app holds at least 80 % of one caller's limit of 10,000 watches and waiting"
                + " calls; close those that are not needed, or spread the clients over more"
                + " balancers");
    assertThat(registry.get("flotilla_balancer_limit_used_ratio").gauge().value()).isEqualTo(0.8);

    use = heldBy(Map.of());
    assertThat(findingsAfter(1)).isEmpty();
  }

  @Test
  void nearlyFullTotalNamesLargestCaller() {
    monitor.add("waiting", Kind.HELD, () -> use);
    use = heldBy(Map.of("a", 7_000, "b", 7_500, "c", 7_000, "d", 7_000, "e", 7_000));

    assertThat(findingsAfter(6))
        .singleElement()
        .asString()
        .contains("the limit of 40,000 watches", "the largest known caller is b;");
  }

  @Test
  void overloadNamesHeaviestCallerAndWhatItWaitsFor() {
    long[] now = {0};
    AdmissionQueue queue = new AdmissionQueue(new Liveness(() -> now[0]), (_, _) -> {}, () -> 0);
    for (int i = 0; i < 1_000; i++) {
      var _ = queue.startOrQueue(new IdleTicket(i % 10 == 0 ? "10.0.0.7" : "user app"));
    }
    List<Runnable> loop = new ArrayList<>();
    new QueueMetrics(queue, List.<Executor>of(loop::add), () -> now[0], id -> "g" + id)
        .register(monitor, registry);
    assertThat(findingsAfter(10)).isEmpty();

    now[0] += TimeUnit.SECONDS.toNanos(1);
    assertThat(findingsAfter(6))
        .singleElement()
        .asString()
        .startsWith("b1: the cluster is overloaded, mostly by user app: requests wait for g2;");
    assertThat(registry.get("flotilla_balancer_queue_wait_seconds").gauge().value()).isEqualTo(1);

    loop.getFirst().run(); // this task has waited for a second
    assertThat(findingsAfter(1))
        .singleElement()
        .asString()
        .contains("requests wait for the balancer; send less, or spread the clients");
  }

  @Test
  void clientsThatKeepGivingUpAreOverloadAlthoughNobodyWaitsLong() {
    AdmissionQueue queue = new AdmissionQueue(new Liveness(() -> 0), (_, _) -> {}, () -> 0);
    new QueueMetrics(queue, List.of(), () -> 0, id -> "g" + id).register(monitor, registry);
    queue.recordShed(() -> "10.0.0.7");
    assertThat(findingsAfter(10)).isEmpty();

    for (int second = 0; second < 6; second++) {
      queue.recordShed(() -> "10.0.0.7");
      var _ = findingsAfter(1);
    }
    queue.recordShed(() -> "10.0.0.7");

    assertThat(findingsAfter(1))
        .singleElement()
        .asString()
        .contains("overloaded, mostly by 10.0.0.7: requests wait for the balancer");
  }

  private static final class IdleTicket extends QueuedTicket {
    IdleTicket(String caller) {
      super(Demand.ofKey(2, /* writes= */ true, 0), caller, NO_DEADLINE, NO_DEADLINE);
    }

    @Override
    protected Presence presence() {
      return Presence.WAITING;
    }

    @Override
    protected void start(long spentNanos) {}

    @Override
    protected void refuse(Refusal refusal) {}
  }

  @Test
  void workInFlightMustStayNearlyFullForOneMinute() {
    monitor.add("memory_large", Kind.IN_FLIGHT, () -> use);
    for (int command = 0; command < 3; command++) {
      use = LimitUse.of(200 * MIB, 216 * MIB);
      assertThat(findingsAfter(60)).isEmpty();
      use = LimitUse.of(0, 216 * MIB);
      assertThat(findingsAfter(1)).isEmpty();
    }

    use = LimitUse.of(200 * MIB, 216 * MIB, Map.of("bystander", MIB), 216 * MIB);
    assertThat(findingsAfter(61))
        .containsExactly(
            "b1: at least 80 % of the limit of 216 MiB in the memory account large is in use; send"
                + " fewer or smaller requests at once, or raise the balancer's -Xmx in"
                + " FLOTILLA_JAVA_OPTS");
  }

  @Test
  void fullCacheIsNoFindingAndFeedsNoAlert() {
    monitor.add("memory_record_cache", Kind.CACHE, () -> LimitUse.of(MIB, MIB));

    assertThat(findingsAfter(120)).isEmpty();
    assertThat(registry.getMeters()).isEmpty();
  }

  @Test
  void callersTakingTurnsAsLargestDoNotHideFinding() {
    monitor.add("waiting", Kind.HELD, () -> heldBy(Map.of("user " + second % 2, SHARE)));

    assertThat(findingsAfter(6)).hasSize(1);
  }

  @Test
  void fullestOfSeveralPortsDeterminesFinding() {
    monitor.add("http_connections", Kind.HELD, () -> heldBy(Map.of("10.0.0.7", SHARE)));
    monitor.add("http_connections", Kind.HELD, () -> heldBy(Map.of("10.0.0.8", 1)));

    assertThat(findingsAfter(6))
        .singleElement()
        .asString()
        .contains("10.0.0.7 holds", "HTTP connections", "balancer.proxies");
  }

  @Test
  void proxyIsNamedOnlyWhenPortIsNearlyFull() {
    monitor.add("redis_connections", Kind.HELD, () -> use);
    Set<String> proxies = Set.of("proxy");
    use = LimitUse.ofConnections(Map.of("proxy", 50, "app", 10), 100, 25, proxies);
    assertThat(findingsAfter(6)).isEmpty();

    use = LimitUse.ofConnections(Map.of("proxy", 50, "app", 20), 100, 25, proxies);
    assertThat(findingsAfter(6).getFirst()).contains("app holds", "25 Redis connections");

    use = LimitUse.ofConnections(Map.of("proxy", 70, "app", 10), 100, 25, proxies);
    assertThat(findingsAfter(1).getFirst()).contains("100 Redis connections", "caller is proxy");
  }

  @Test
  void callerNameIsShortenedAndSafeToPrint() {
    monitor.add("waiting", Kind.HELD, () -> heldBy(Map.of("\033{a|b}" + "x".repeat(9_999), SHARE)));

    assertThat(findingsAfter(6).getFirst()).startsWith("b1: ?{a|b}xx").hasSizeLessThan(300);
  }
}
