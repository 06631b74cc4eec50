package dev.flotilla.control.cluster;

import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import java.util.List;
import java.util.Map;

/**
 * Creates the findings (problems with their remedies) about balancers for a cluster's {@link
 * Diagnosis}. All findings are warnings, because the higher severity and the failing exit code of
 * {@code flotilla status} are reserved for a group that accepts no writes.
 *
 * @param failures why connections to balancers have failed, by their names, if known
 * @param reachesCluster whether any node responds to the observer
 */
record BalancerFindings(
    Installation installation, Map<String, ConnectFailure> failures, boolean reachesCluster) {
  /** Reports failed balancers, and those that stopped gracefully only if none is running. */
  List<Finding> of(List<BalancerSummary> balancers) {
    boolean anyRunning = balancers.stream().anyMatch(BalancerSummary::running);
    return balancers.stream()
        .filter(each -> each.hasFailed() || !anyRunning)
        .map(each -> finding(each, anyRunning))
        .toList();
  }

  private Finding finding(BalancerSummary balancer, boolean anyRunning) {
    ConnectionFindings connections = new ConnectionFindings(installation);
    ConnectFailure failure = failures.get(balancer.name());
    if (failure != null && installation.isNoSignOfAStop(failure)) {
      return connections.of(balancer.name(), List.of(), failure);
    }
    Phrase removal =
        installation
            .replaceMachine(balancer.name(), balancer.http())
            .map(Phrase::plain)
            .orElse(
                Phrase.of(", or if {it is|they are} gone for good, see flotilla balancers remove"));
    return new Finding(
        Severity.WARN,
        List.of(),
        List.of(balancer.name()),
        Phrase.of("{this balancer is|these balancers are} ")
            .then(balancer.state())
            .then(anyRunning ? "" : ", and no other serves HTTP, Redis or etcd clients"),
        Phrase.of(anyRunning ? "start {it|them}" : "start a balancer")
            .then(installation.whereBalancer(balancer.http()))
            .then(anyRunning ? removal : Phrase.plain("")),
        installation.startBalancer(
            balancer.name(), balancer.http(), reachesCluster && balancer.hasFailed()),
        Runbook.BALANCER_MISSING,
        balancer.sinceMillis());
  }
}
