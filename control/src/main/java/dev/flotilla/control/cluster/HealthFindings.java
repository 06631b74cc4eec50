package dev.flotilla.control.cluster;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.cluster.NodeAnswer.Unreachable;
import dev.flotilla.control.health.HealthSummary;
import dev.flotilla.control.health.Scores;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds gray failures (nodes that are running but slow or partly unreachable) for a {@link
 * Diagnosis}. A node is {@code slow} while its health score is low, and {@code degraded} once that
 * has persisted.
 */
final class HealthFindings {
  /** The uptime below which slowness is not reported, because a new process is slow. */
  private static final long WARM_UP_MILLIS = 30_000;

  /**
   * The maximum age of a follower's last contact that shows its leader to be alive. It is shorter
   * than the election timeout.
   */
  private static final long LEADER_CONTACT_MILLIS = 300;

  /** Less time in write stalls, out of 30 seconds, is normal during a bulk load. */
  private static final long WRITE_STALL_MILLIS = 2_000;

  private static final Phrase CPU_REMEDY =
      Phrase.plain("look for a CPU limit, swapping or other busy programs");
  private static final Phrase DISK_REMEDY = Phrase.of("see what else uses the {disk|disks}");

  private final ClusterView view;
  private final Map<Integer, HealthSummary> health;

  HealthFindings(ClusterView view) {
    this.view = view;
    this.health = view.health();
  }

  /** Returns the node's health problem, or empty if the node is healthy or not running. */
  Optional<Finding> of(Node node) {
    HealthSummary summary = health.get(node.id());
    boolean isWarm = node.status().getUptimeMillis() >= WARM_UP_MILLIS;
    if (summary != null
        && (summary.state().equals("degraded")
            || summary.hasSymptom(Symptom.SYMPTOM_NO_BALANCER)
            || (summary.state().equals("slow") && isWarm))) {
      String state = summary.state().equals("degraded") ? "degraded: " : "";
      return Optional.of(
          finding(
              node,
              Phrase.plain(state)
                  .then(new Phrase(summary.reason(), "for each, " + summary.reason())),
              remedy(node, summary),
              Runbook.NODE_DEGRADED,
              summary.sinceMillis()));
    }
    return node.answers() ? checkAbsoluteThresholds(node, isWarm) : Optional.empty();
  }

  /** Returns a warning if the node's storage engine has lately made writes wait. */
  static Optional<Finding> writeStall(Node node) {
    List<String> groups =
        node.status().getReplicasList().stream()
            .filter(replica -> replica.getWriteStallMillis() >= WRITE_STALL_MILLIS)
            .map(ReplicaStatus::getGroupName)
            .toList();
    return groups.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                Severity.WARN,
                groups,
                List.of(node.name()),
                Phrase.of("writes stall, because {its disk does|their disks do} not keep up"),
                Phrase.of("write more slowly, or give {it a faster disk|them faster disks}"),
                List.of(),
                Runbook.WRITE_STALL,
                0));
  }

  /**
   * Checks the node against absolute thresholds. Health scores compare nodes with each other, so
   * they miss a problem that affects all nodes equally.
   */
  private static Optional<Finding> checkAbsoluteThresholds(Node node, boolean isWarm) {
    NodeStatus status = node.status();
    // The paused share is the fraction of the node's timers that fired late.
    if (status.getHealth().getPausedShare() >= Scores.PAUSED_FRACTION_THRESHOLD) {
      Phrase cause = Phrase.plain("Flotilla is often paused there or gets no CPU");
      return Optional.of(finding(node, cause, CPU_REMEDY, Runbook.NODE_DEGRADED, 0))
          .filter(_ -> isWarm);
    }
    // A process pause also makes fsyncs look slow. The health report's percentile covers the period
    // that was just found free of frequent pauses, so prefer it. The node status covers a longer
    // period, and could blame the disk for an earlier pause.
    long fsync =
        status.hasHealth() ? status.getHealth().getFsyncP99Micros() : status.getFsyncP99Micros();
    Phrase cause = Phrase.plain("one fsync in a hundred takes more than 100 ms");
    return Optional.of(finding(node, cause, DISK_REMEDY, Runbook.SLOW_FSYNC, 0))
        .filter(_ -> fsync > Diagnosis.SLOW_FSYNC_MICROS);
  }

  private static Phrase remedy(Node node, HealthSummary summary) {
    for (Symptom symptom : Symptom.values()) {
      if (summary.hasSymptom(symptom)) {
        return switch (symptom) {
          case SYMPTOM_NO_BALANCER ->
              Phrase.plain("check the network from the balancers to " + node.address());
          case SYMPTOM_PACKET_LOSS, SYMPTOM_LATE_HEARTBEATS ->
              Phrase.of("check the network of {its machine|their machines}");
          case SYMPTOM_GC_PAUSES -> Phrase.of("give {it a larger heap|them larger heaps}");
          case SYMPTOM_SLOW_FSYNC -> DISK_REMEDY;
          default -> CPU_REMEDY;
        };
      }
    }
    return Phrase.of("wait; {it|they} may lead again once {it has|they have} stayed well");
  }

  /** Returns the leader if it is unreachable from here but in contact with its followers. */
  Optional<Node> unreachableLiveLeader(Group group) {
    return group.members().stream()
        .filter(member -> member.node().answers() && member.replica().getTerm() == group.term())
        .map(ClusterView.Member::replica)
        .flatMap(replica ->
            view.node(replica.getLeader()).stream()
                .filter(leader -> leader.id() != 0 && !leader.answers())
                .filter(leader ->
                    isIsolatedFromBalancers(leader)
                        || (!leader.is(Unreachable.Kind.DOWN)
                            && replica.hasSinceLeaderContactMillis()
                            && replica.getSinceLeaderContactMillis() < LEADER_CONTACT_MILLIS)))
        .findFirst();
  }

  boolean isIsolatedFromBalancers(Node node) {
    HealthSummary summary = health.get(node.id());
    return summary != null && summary.hasSymptom(Symptom.SYMPTOM_NO_BALANCER);
  }

  /** Creates a warning about a node. {@code sinceMillis} is 0 if the start is unknown. */
  private static Finding finding(
      Node node, Phrase cause, Phrase remedy, Runbook runbook, long sinceMillis) {
    return new Finding(
        Severity.WARN,
        List.of(),
        List.of(node.name()),
        cause,
        remedy,
        List.of(),
        runbook,
        sinceMillis);
  }
}
