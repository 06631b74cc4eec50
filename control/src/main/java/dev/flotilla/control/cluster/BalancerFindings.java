package dev.flotilla.control.cluster;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import java.util.List;

/**
 * Creates the findings (problems with their remedies) about balancers for a cluster's {@link
 * Diagnosis}. All findings are warnings, because the higher severity and the failing exit code of
 * {@code flotilla status} are reserved for a group that accepts no writes.
 */
final class BalancerFindings {
  private BalancerFindings() {}

  /**
   * Reports the balancers that have failed. Those that stopped gracefully are reported only if none
   * is running.
   */
  static List<Finding> of(List<BalancerSummary> balancers) {
    boolean anyRunning = balancers.stream().anyMatch(BalancerSummary::running);
    return balancers.stream()
        .filter(each -> each.hasFailed() || !anyRunning)
        .map(each -> finding(each, anyRunning))
        .toList();
  }

  /**
   * Builds a warning that names no groups and suggests no shell commands. Braces in a phrase
   * enclose its singular and plural forms, and the runbook is the documentation of the remedy.
   */
  private static Finding finding(BalancerSummary balancer, boolean anyRunning) {
    return new Finding(
        Severity.WARN,
        List.of(),
        List.of(balancer.name()),
        Phrase.of("{this balancer is|these balancers are} ")
            .then(balancer.state())
            .then(anyRunning ? "" : ", and no other serves HTTP, Redis or etcd clients"),
        Phrase.of(
            anyRunning
                ? "start {it|them}, or if {it is|they are} gone for good, see flotilla balancers remove"
                : "start a balancer"),
        List.of(),
        Runbook.BALANCER_MISSING,
        balancer.sinceMillis());
  }
}
