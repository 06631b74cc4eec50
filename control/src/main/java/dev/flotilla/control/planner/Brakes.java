package dev.flotilla.control.planner;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.level.Levels;
import java.util.List;
import java.util.Optional;

/**
 * The safety checks that can delay a placement step, such as a replica move or a leadership
 * transfer. Each {@code check} method returns the reason why the step must wait, or empty if it may
 * start. Some checks apply only if the cluster is configured with sites (data centres in order of
 * preference).
 */
final class Brakes {
  /** The disk space that must remain free, even for a step that an operator requested. */
  static final long DISK_MARGIN_BYTES = 128L << 20;

  /**
   * The heap size per replica from which a node's replica limit is derived if {@code max-replicas}
   * is unset.
   */
  private static final long HEAP_BYTES_PER_REPLICA = 2L << 20;

  private static final long SLOW_FSYNC_MICROS = 100_000;

  /**
   * The pause after a leadership transfer. It exceeds the time that a node takes to shut down after
   * handing over its leaderships.
   */
  private static final long TRANSFER_PAUSE_MILLIS = 10_000;

  private static final Optional<String> FREE = Optional.empty();

  private final Draft draft;
  private final long nowMillis;
  private final long cooldownMillis;
  private final long minUptimeMillis;
  private final int maxMoves;
  private final int maxDiskPercent;
  private final int maxReplicas;
  private final Optional<String> switchedOff;
  private final Optional<String> automatic;

  Brakes(Draft draft, PlacementSettings settings, long nowMillis) {
    this.draft = draft;
    this.nowMillis = nowMillis;
    cooldownMillis = settings.cooldown().toMillis();
    minUptimeMillis = settings.minUptime().toMillis();
    maxMoves = settings.maxMoves();
    maxDiskPercent = settings.maxDiskPercent();
    maxReplicas = settings.maxReplicas();
    switchedOff = level().or(() -> paused(settings));
    automatic = switchedOff.or(this::manySuspect);
  }

  @SuppressWarnings("AnnotateFormatMethod") // this module does not depend on that annotation
  private static Optional<String> holds(String reason, Object... values) {
    return Optional.of(reason.formatted(values));
  }

  // ---- cluster-wide checks ----

  /** Returns why automatic steps, which no operator has requested, must wait. */
  Optional<String> automatic() {
    return automatic;
  }

  /**
   * Returns why automatic placement is disabled. This blocks even the steps that are meant to run
   * while a whole site is unreachable.
   */
  Optional<String> switchedOff() {
    return switchedOff;
  }

  /** Checks that the feature level (the cluster-wide version) supports automatic placement. */
  private Optional<String> level() {
    return draft.state.level() < Levels.V0_3
        ? holds("the cluster can still go back to 0.2; run flotilla upgrade finalize")
        : FREE;
  }

  private static Optional<String> paused(PlacementSettings settings) {
    return settings.paused() ? holds("placement is paused; run flotilla placement resume") : FREE;
  }

  /**
   * Blocks steps while more than a third of the nodes are unreachable, which more likely indicates
   * a network failure. Nodes that are expected to be down, or that have been replaced, do not
   * count.
   */
  private Optional<String> manySuspect() {
    List<DraftNode> expected =
        draft.nodes().stream().filter(node -> node.answers || !isExcused(node)).toList();
    long suspect = expected.stream().filter(node -> !node.answers).count();
    return 3 * suspect > expected.size()
        ? holds(
            "%s of %s nodes do not answer, which is more than a third", suspect, expected.size())
        : FREE;
  }

  private static boolean isExcused(DraftNode node) {
    return node.isLeaving() || isInMaintenance(node) || node.groups.isEmpty();
  }

  /** Returns why steps that are not urgent must wait. */
  Optional<String> optional() {
    return automatic.or(this::restart);
  }

  private Optional<String> restart() {
    return draft.nodes().stream()
        .filter(node -> node.restarts)
        .findFirst()
        .map(node -> node.name + " is being restarted");
  }

  /**
   * Gives repairs and drains priority. Otherwise rebalancing could keep a new node busy while a
   * drain needs it.
   */
  Optional<String> urgentFirst() {
    return draft.urgentMoves > 0 ? holds("repairs and drains go first") : FREE;
  }

  Optional<String> moveLimit() {
    return draft.otherMoves >= maxMoves
        ? holds("%s replicas are moving already (max-moves)", draft.otherMoves)
        : FREE;
  }

  /**
   * Blocks leader balancing while replicas are moving, because moving a replica may also move a
   * leadership.
   */
  Optional<String> replicasFirst() {
    return draft.urgentMoves + draft.otherMoves + draft.queuedMoves > 0
        ? holds("replicas move first")
        : FREE;
  }

  /**
   * Blocks leader balancing while a group is changing its leader, because the leader counts are
   * then unreliable.
   */
  Optional<String> leadersAreKnown() {
    for (DraftGroup group : draft.groups) {
      boolean hasMajority =
          2 * group.voters.stream().filter(voter -> voter.answers).count() > group.voters.size();
      boolean isKnown = group.leader != null && group.voters.contains(group.leader);
      if (group.spec.hasLeaderMove() || (!isKnown && group.isActive() && hasMajority)) {
        return holds("%s is changing its leader", group.name);
      }
    }
    return FREE;
  }

  /**
   * Keeps the metadata group's leader in place while it is waiting to declare a node dead, because
   * a new leader would restart that timeout.
   */
  Optional<String> driverStays(DraftGroup group) {
    return !group.name.equals(GroupView.META)
        ? FREE
        : draft.nodes().stream()
            .filter(node -> !node.answers && !isExcused(node) && !node.health.isDead())
            .findFirst()
            .map(node -> "the leader of meta is waiting for " + node.name);
  }

  /**
   * Blocks slot migration while a node is unhealthy or slow, because migration adds writes to every
   * node's log.
   */
  Optional<String> slowCommits() {
    return draft.nodes().stream()
        .filter(node -> !node.groups.isEmpty())
        .filter(node -> !node.answers || isSick(node) || isSlow(node))
        .findFirst()
        .map(node -> "commits may be slow, because %s is not healthy".formatted(node.name));
  }

  private static boolean isSlow(DraftNode node) {
    return node.status.getFsyncP99Micros() > SLOW_FSYNC_MICROS;
  }

  // ---- node checks ----

  static boolean isInMaintenance(DraftNode node) {
    return node.spec.getPaused() || node.restarts;
  }

  /**
   * Returns whether balancing must assign nothing to the node, which applies even before it is
   * marked as degraded.
   */
  static boolean isSick(DraftNode node) {
    return !node.health.isHealthy();
  }

  /**
   * Returns whether the destination is reachable, so that a live voter is never replaced by an
   * unreachable one.
   */
  static boolean keepsLiveVoters(DraftNode target) {
    return target.answers;
  }

  /**
   * Returns whether both nodes are in the same node set, a configured pool within which replicas
   * are moved.
   */
  static boolean staysInSet(DraftNode from, DraftNode to) {
    return from.spec.getSet().equals(to.spec.getSet());
  }

  /** Checks that the node has the long-term capacity for another replica of the given size. */
  Optional<String> capacity(DraftNode node, long bytes) {
    return diskMargin(node, bytes).or(() -> diskLimit(node, bytes)).or(() -> replicaLimit(node));
  }

  static Optional<String> diskMargin(DraftNode node, long bytes) {
    long left = node.status.getDiskUsableBytes() - node.arrivingBytes - bytes;
    return node.status.getDiskFull() || left < DISK_MARGIN_BYTES
        ? Optional.of(node.name + " has too little disk space")
        : FREE;
  }

  Optional<String> diskLimit(DraftNode node, long bytes) {
    long total = node.status.getDiskTotalBytes();
    long used = total - node.status.getDiskUsableBytes() + node.arrivingBytes + bytes;
    return total > 0 && used * 100 > total * maxDiskPercent
        ? Optional.of(
            "the disk of "
                + node.name
                + " would be "
                + Math.ceilDiv(used * 100, total)
                + " % full (max-disk-percent)")
        : FREE;
  }

  private Optional<String> replicaLimit(DraftNode node) {
    long limit =
        maxReplicas > 0 ? maxReplicas : node.status.getHeapBytes() / HEAP_BYTES_PER_REPLICA;
    return limit > 0 && node.groups.size() >= limit
        ? Optional.of(node.name + " has reached its limit of " + limit + " replicas (max-replicas)")
        : FREE;
  }

  static Optional<String> oneSnapshotPerNode(DraftNode node) {
    DraftGroup incoming = node.receives;
    return incoming != null ? holds("%s is receiving %s", node.name, incoming.name) : FREE;
  }

  /** Blocks steps to a node that has just started, because it is still slow and may fail again. */
  Optional<String> uptime(DraftNode node) {
    long leftMillis = minUptimeMillis - node.status.getUptimeMillis();
    return leftMillis > 0
        ? holds("%s has just started; %s to go (min-uptime)", node.name, words(leftMillis))
        : FREE;
  }

  /**
   * Checks the node's uptime. With sites, the same delay also applies after a node was unreachable,
   * because its link may fail again.
   */
  Optional<String> steady(DraftNode node) {
    HealthMark mark = node.health.mark();
    long leftMillis = 0;
    if (draft.sites.applies() && mark.getSilentSinceMillis() != 0) {
      leftMillis = minUptimeMillis;
    } else if (draft.sites.applies() && mark.getBackSinceMillis() != 0) {
      leftMillis = minUptimeMillis - since(mark.getBackSinceMillis());
    }
    return leftMillis > 0
        ? holds("%s was silent lately; %s to go (min-uptime)", node.name, words(leftMillis))
        : uptime(node);
  }

  /**
   * Checks that the move improves the balance even without the waiting steps, which the plan counts
   * as done.
   */
  static Optional<String> spreadShrinks(DraftNode from, DraftNode to) {
    return from.replicas - to.replicas < 2 ? holds("earlier steps go first") : FREE;
  }

  // ---- group checks ----

  static Optional<String> oneChangePerGroup(DraftGroup group) {
    return group.movesReplica ? holds("another replica of %s moves first", group.name) : FREE;
  }

  /**
   * Checks that the group's leader has the voters that the plan assumes, and can start a membership
   * change.
   */
  static Optional<String> settled(DraftGroup group) {
    ReplicaStatus leader = group.report;
    if (leader == null) {
      return holds("%s has no leader", group.name);
    }
    boolean same =
        leader.getVotersCount() == group.voters.size()
            && group.voters.stream().allMatch(voter -> leader.getVotersList().contains(voter.id));
    return group.movesReplica || (leader.getMembershipSettled() && same)
        ? FREE
        : holds("the members of %s are changing", group.name);
  }

  /** Combines the group checks that may block a step indefinitely. */
  static Optional<String> undisturbed(DraftGroup group) {
    return settled(group).or(() -> complete(group)).or(() -> operatorAtWork(group));
  }

  /**
   * Checks that all members are working voters. A group with a missing voter has no redundancy to
   * spare for an optional step.
   */
  static Optional<String> complete(DraftGroup group) {
    if (!group.learners.isEmpty()) {
      return holds("%s is a learner of %s", group.learners.getFirst().name, group.name);
    }
    return group.voters.stream()
        .filter(voter -> !votes(group, voter))
        .findFirst()
        .map(voter -> "the voter of %s on %s is missing".formatted(group.name, voter.name));
  }

  private static boolean votes(DraftGroup group, DraftNode node) {
    ReplicaStatus replica = group.replicas.get(node.id);
    return replica != null
        && (replica.getRole() == Role.ROLE_LEADER || replica.getRole() == Role.ROLE_FOLLOWER);
  }

  /**
   * Blocks steps while a node started with {@code --join} waits to be added, because an operator is
   * about to change the membership.
   */
  static Optional<String> operatorAtWork(DraftGroup group) {
    return group.replicas.values().stream()
            .anyMatch(
                each -> each.getMembershipStatus() == MembershipStatus.MEMBERSHIP_STATUS_JOINING)
        ? holds("a node waits to be added to %s", group.name)
        : FREE;
  }

  static Optional<String> pinned(DraftGroup group) {
    return group.spec.getPinned()
        ? holds("%1$s is pinned to its nodes; run flotilla placement unpin %1$s", group.name)
        : FREE;
  }

  /**
   * Enforces the cooldown after every membership change, whether automatic or made by an operator.
   */
  Optional<String> membersCooldown(DraftGroup group) {
    var layout = draft.state.groups().get(group.id);
    // A membership change that has no recorded timestamp yet counts as having just happened.
    boolean unseen =
        layout != null && layout.getMembers().getIndex() != group.spec.getMembersIndex();
    long changedMillis = unseen ? nowMillis : group.spec.getMembersChangedAtMillis();
    return unseen || changedMillis != 0
        ? cooldown("the members of " + group.name + " have changed", since(changedMillis))
        : FREE;
  }

  /**
   * Enforces the cooldown after a leadership transfer. A leader chosen by a regular election may
   * move immediately.
   */
  Optional<String> leaderCooldown(DraftGroup group) {
    return cooldown("the leadership of " + group.name + " was transferred", sinceTransfer(group));
  }

  private static long sinceTransfer(DraftGroup group) {
    return group.replicas.values().stream()
        .filter(ReplicaStatus::hasSinceTransferMillis)
        .mapToLong(ReplicaStatus::getSinceTransferMillis)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Enforces the short pause that replaces the cooldown for transfers to a preferred site. A node
   * that is shutting down must not get its leaderships back, and failing transfers must leave the
   * group time to serve requests.
   */
  Optional<String> transferPause(DraftGroup group, DraftNode to) {
    ReplicaStatus target = group.replicas.get(to.id);
    if (target == null || group.report == null || target.getTerm() != group.report.getTerm()) {
      return holds("%s is changing its leader", group.name);
    }
    long leftMillis = Math.min(TRANSFER_PAUSE_MILLIS, minUptimeMillis) - sinceTransfer(group);
    return leftMillis > 0
        ? holds("the leadership of %s has just moved; %s to go", group.name, words(leftMillis))
        : FREE;
  }

  /**
   * Checks that the node is ready to lead the group. Without sites, only the node's uptime is
   * checked.
   */
  Optional<String> readyToLead(DraftGroup group, DraftNode node) {
    return draft.sites.applies()
        ? steady(node).or(() -> deposed(group, node)).or(() -> behind(group, node))
        : steady(node);
  }

  /**
   * Blocks a transfer to a node that recently lost the leadership involuntarily. A link that fails
   * for a second at a time causes elections without the node being marked as unreachable.
   */
  private Optional<String> deposed(DraftGroup group, DraftNode node) {
    ReplicaStatus replica = group.replicas.get(node.id);
    long leftMillis =
        replica != null && replica.hasSinceDeposedMillis()
            ? minUptimeMillis - replica.getSinceDeposedMillis()
            : 0;
    return leftMillis > 0
        ? holds(
            "%s lost the leadership lately; %s to go (min-uptime)", node.name, words(leftMillis))
        : FREE;
  }

  /**
   * Checks that the voter has at least been sent the committed entries. A distant voter may need
   * minutes to catch up, and a transfer to it would block the group's writes without succeeding.
   */
  private static Optional<String> behind(DraftGroup group, DraftNode node) {
    ReplicaStatus leader = group.report;
    boolean isBehind =
        leader != null
            && leader.getPeersList().stream()
                .anyMatch(peer ->
                    peer.getNode() == node.id && peer.getNextIndex() < leader.getCommitIndex());
    return isBehind ? holds("%s is catching up with %s", node.name, group.name) : FREE;
  }

  /**
   * Checks that the group's data size has been unbalanced for a whole cooldown, because sizes
   * fluctuate.
   */
  Optional<String> staysUneven(DraftGroup group) {
    long sinceMillis = group.spec.getUnevenSinceMillis();
    return cooldown("this was first seen", sinceMillis == 0 ? 0 : since(sinceMillis));
  }

  private Optional<String> cooldown(String what, long sinceMillis) {
    return sinceMillis < cooldownMillis
        ? holds("%s lately; %s to go (cooldown)", what, words(cooldownMillis - sinceMillis))
        : FREE;
  }

  /**
   * Returns the absolute distance from a timestamp to now, so that a timestamp from a clock that
   * was far ahead does not block a group until then.
   */
  long since(long wallMillis) {
    return Math.abs(nowMillis - wallMillis);
  }

  /**
   * Returns whether a leadership transfer to the voter would succeed and last. For example, a node
   * with a full disk would hand the leadership off again.
   */
  static boolean canLead(DraftGroup group, DraftNode node) {
    ReplicaStatus leader = group.report;
    if (leader == null
        || node.health.isDegraded()
        || !node.takesReplicas()
        || !votes(group, node)
        || node.status.getDiskFull()
        || node.status.getDiskUsableBytes() < DISK_MARGIN_BYTES
        || !leader.getVotersList().contains(node.id)) {
      return false;
    }
    for (PeerProgress peer : leader.getPeersList()) {
      if (peer.getNode() == node.id) {
        return peer.getState().equals("replicate") || peer.getMatchIndex() == leader.getLastIndex();
      }
    }
    return false;
  }

  /** Formats a duration, rounded up, such as {@code 40 s} or {@code 9 min}. */
  static String words(long millis) {
    long seconds = Math.ceilDiv(millis, 1_000);
    return seconds < 120 ? seconds + " s" : Math.ceilDiv(seconds, 60) + " min";
  }
}
