package dev.flotilla.balancer;

import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.balancers.BalancerMembership.MasterSwitch;
import dev.flotilla.control.cluster.ClusterEvent.Kind;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a balancer's {@link BalancerMembership}: starts it, exposes it in the status and the
 * metrics, and deregisters before the ports close.
 */
final class MemberLifecycle implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MemberLifecycle.class);

  /** Short, because the metadata group may already be down when the whole cluster stops. */
  private static final long LEAVE_TIMEOUT_MILLIS = 500;

  /** A handover of Sentinel master roles may have to wait for the metadata group's election. */
  private static final long HANDOVER_TIMEOUT_MILLIS = 2_000;

  private final BalancerMembership membership;

  private MemberLifecycle(BalancerMembership membership) {
    this.membership = membership;
  }

  static MemberLifecycle start(
      BalancerMembership membership, ClusterWatch watch, PrometheusRegistry registry) {
    watch.setBalancerSource(membership::statuses);
    membership.onSwitch(change -> reportMasterSwitch(change, watch));
    GaugeWithCallback.builder()
        .name("flotilla_balancer_member_up")
        .help("Whether a registered balancer holds its lease. Absent after a clean shutdown.")
        .labelNames("balancer")
        .callback(row ->
            membership.statuses().stream()
                .filter(each -> each.running() || each.hasFailed())
                .forEach(each -> row.call(each.running() ? 1 : 0, each.name())))
        .register(registry);
    membership.start();
    return new MemberLifecycle(membership);
  }

  private static void reportMasterSwitch(MasterSwitch change, ClusterWatch watch) {
    String from = change.from().getBalancer();
    String to = change.to().getBalancer();
    log.info("event=sentinel-master-switched master={} from={} to={}", change.name(), from, to);
    watch.publishEvent(
        Kind.TOPOLOGY,
        Severity.INFO,
        null,
        null,
        "The Sentinel master %s moved from %s to %s.".formatted(change.name(), from, to));
  }

  /**
   * Deregisters this balancer. If it was a Sentinel master, waits briefly for the other balancers
   * to learn of the new one, because its clients will ask them as soon as they are disconnected.
   */
  @Override
  public void close() {
    long timeout =
        membership.self().getMastersCount() > 0 ? HANDOVER_TIMEOUT_MILLIS : LEAVE_TIMEOUT_MILLIS;
    if (membership
        .leave()
        .orTimeout(timeout, TimeUnit.MILLISECONDS)
        .exceptionally(_ -> false)
        .join()) {
      new CompletableFuture<Boolean>()
          .completeOnTimeout(true, BalancerMembership.PROPAGATION_MILLIS, TimeUnit.MILLISECONDS)
          .join();
    }
    membership.close();
  }
}
