package dev.flotilla.simulation.mutants;

import java.util.List;
import java.util.stream.Stream;

/** One mutant for each safety limit of the planner and of health monitoring. */
final class PlannerMutants {
  private static final int SEEDS = 10;

  private PlannerMutants() {}

  static List<Mutant> all() {
    return Stream.of(ofTheCluster(), ofTargets(), ofGroups(), ofHealth())
        .flatMap(List::stream)
        .toList();
  }

  private static Mutant of(String name, String what, Focus focus) {
    return Mutant.of(name, "brakes", what).in(focus).within(SEEDS);
  }

  private static List<Mutant> ofTheCluster() {
    return List.of(
        of(
                "paused-placement-goes-on",
                "steps run although placement is paused",
                Focus.LEADERS_MOVED_BACK)
            .edit("SafetyLimits", "return settings.paused() ?", "return false ?"),
        of(
                "repairs-in-a-large-outage",
                "steps run while half of the nodes are silent",
                Focus.MANY_DOWN)
            .edit("SafetyLimits", "3 * suspect > expected.size()", "suspect > expected.size()"),
        of("no-limit-of-moves", "any number of replicas move at once", Focus.GROWTH)
            .edit("SafetyLimits", "draft.nonUrgentMoves >= maxMoves", "draft.nonUrgentMoves < 0"),
        of(
                "slots-move-while-commits-are-slow",
                "shares change while a node is down",
                Focus.UNEVEN_BYTES)
            .edit("DataSizeBalance", ".or(limits::checkCommitLatency)", "")
            // An unresponsive node also counts as having no disk space.
            .edit(
                "SafetyLimits",
                "left < DISK_MARGIN_BYTES",
                "(node.reachable && left < DISK_MARGIN_BYTES)"));
  }

  private static List<Mutant> ofTargets() {
    return List.of(
        of("silent-target", "a voter is replaced by a node that does not answer", Focus.STUCK_MOVE)
            .edit("SafetyLimits", "return target.reachable;", "return true;")
            .edit(
                "SafetyLimits",
                "left < DISK_MARGIN_BYTES",
                "(node.reachable && left < DISK_MARGIN_BYTES)"),
        of("two-snapshots-at-once", "a node receives several replicas at once", Focus.FULL_TARGET)
            .edit("SafetyLimits", "return incoming != null ?", "return false ?"),
        of("disk-limit-ignored", "a replica goes to a disk that is 90 % full", Focus.FULL_TARGET)
            .edit("SafetyLimits", "used * 100 > total * maxDiskPercent", "used > total"),
        of("replica-limit-ignored", "a node gets more replicas than it may have", Focus.FULL_TARGET)
            .edit("SafetyLimits", "node.groups.size() >= limit", "node.groups.size() < 0"),
        of(
                "uptime-ignored",
                "a node gets replicas and leaderships as soon as it starts",
                Focus.GROWTH)
            .edit("SafetyLimits", "minUptimeMillis - node.status.getUptimeMillis()", "0"));
  }

  private static List<Mutant> ofGroups() {
    return List.of(
        of(
                "two-moves-of-one-group",
                "a repair starts while another replica of its group moves",
                Focus.STUCK_MOVE)
            .edit(
                "SafetyLimits", "return group.movesReplica ? blocked(", "return false ? blocked("),
        of(
                "incomplete-group-balanced",
                "a live voter moves while another one is down",
                Focus.MAINTENANCE)
            .edit("SafetyLimits", "!isActiveVoter(group, voter)", "false"),
        of(
                "balance-without-gain",
                "a replica moves to a node that has only one fewer",
                Focus.GROWTH)
            .edit(
                "ReplicaBalance",
                "from.groups.size() - to.groups.size() < 2",
                "from.groups.size() - to.groups.size() < 1")
            .edit(
                "SafetyLimits",
                "from.replicaCount - to.replicaCount < 2",
                "from.replicaCount - to.replicaCount < 1"),
        of("no-cooldown-of-members", "a group's members change again at once", Focus.GROWTH)
            .edit("SafetyLimits", "return unrecorded || changedMillis != 0", "return unrecorded"),
        of(
                "no-cooldown-of-leaders",
                "a group's leadership moves again at once",
                Focus.LEADERS_MOVED_BACK)
            .edit(
                "SafetyLimits",
                ".filter(ReplicaStatus::hasSinceTransferMillis)",
                ".filter(_ -> false)"));
  }

  private static List<Mutant> ofHealth() {
    return List.of(
        of(
                "suspect-node-replaced",
                "a repair does not wait until the node is dead",
                Focus.MAINTENANCE)
            .edit("VoterRules", ".or(() -> checkDeclaredDead(node))", ""),
        of("paused-node-replaced", "a node in maintenance is replaced", Focus.MAINTENANCE)
            .edit("VoterRules", "return SafetyLimits.isInMaintenance(node) ?", "return false ?"),
        of(
                "dead-although-heard",
                "a node that its leaders hear is dead for its late reports",
                Focus.LATE_REPORTS)
            .edit(
                "HealthTracker",
                "boolean reachable =",
                "boolean reachable = false; boolean ignored ="),
        of(
                "stall-counts-against-nodes",
                "a driver takes its own stall for the nodes' silence",
                Focus.LATE_REPORTS)
            .edit(
                "HealthTracker",
                "Math.min(nowNanos - lastCallNanos, settings.intervalNanos() * 3 / 2)",
                "nowNanos - lastCallNanos"),
        of("score-ignores-the-peers", "a node is degraded although all are as slow", Focus.SICKNESS)
            .edit("Scores", "MEDIAN_MULTIPLIER * medianWithout(value)", "0"),
        of("majority-degraded", "two of a group's three voters are degraded", Focus.SICKNESS)
            .edit("HealthTracker", "!isMinorityOfEachGroup(degraded, state)", "node < 0"));
  }
}
