package dev.flotilla.control.planner;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.health.v1.HealthMark;
import java.util.List;
import java.util.Optional;

/**
 * The safety checks that can delay a placement step in a {@link Draft}. Each {@code check} method
 * returns the reason why the step must wait, or empty if it may start. Some apply only if sites are
 * configured. A step is urgent if it moves work off a node that is failing, paused for maintenance
 * or being removed.
 */
final class SafetyLimits {
  /** The disk space that must remain free, even for a step that an operator requested. */
  static final long DISK_MARGIN_BYTES = 128L << 20;

  /** The heap per replica that gives a node's limit if {@code max-replicas} is unset. */
  private static final long HEAP_BYTES_PER_REPLICA = 2L << 20;

  private static final long SLOW_FSYNC_MICROS = 100_000;

  /**
   * The pause between two leadership transfers of a group. A node that is shutting down hands over
   * its leaderships, but still looks healthy. The pause lets it exit before a step returns them to
   * it.
   */
  private static final long TRANSFER_PAUSE_MILLIS = 10_000;

  private static final Optional<String> ALLOWED = Optional.empty();

  private final Draft draft;
  private final long nowMillis;
  private final long cooldownMillis;
  private final long minUptimeMillis;
  private final int maxMoves;
  private final int maxDiskPercent;
  private final int maxReplicas;
  private final Optional<String> disabledReason;
  private final Optional<String> automaticBlockReason;

  SafetyLimits(Draft draft, PlacementSettings settings, long nowMillis) {
    this.draft = draft;
    this.nowMillis = nowMillis;
    cooldownMillis = settings.cooldown().toMillis();
    minUptimeMillis = settings.minUptime().toMillis();
    maxMoves = settings.maxMoves();
    maxDiskPercent = settings.maxDiskPercent();
    maxReplicas = settings.maxReplicas();
    disabledReason = checkNotPaused(settings);
    automaticBlockReason = disabledReason.or(this::checkMassFailure);
  }

  @SuppressWarnings("AnnotateFormatMethod") // this module does not depend on that annotation
  private static Optional<String> blocked(String reason, Object... values) {
    return Optional.of(reason.formatted(values));
  }

  // ---- cluster-wide checks ----

  /** Returns why automatic steps, which no operator has requested, must wait. */
  Optional<String> checkAutomaticStepsAllowed() {
    return automaticBlockReason;
  }

  /**
   * Returns why automatic placement is disabled. Unlike {@link #checkAutomaticStepsAllowed}, this
   * ignores unreachable nodes, for steps that must run while a whole site is down.
   */
  Optional<String> checkPlacementEnabled() {
    return disabledReason;
  }

  private static Optional<String> checkNotPaused(PlacementSettings settings) {
    return settings.paused()
        ? blocked("placement is paused; run flotilla placement resume")
        : ALLOWED;
  }

  /**
   * Blocks steps while more than a third of the nodes are unreachable, which more likely indicates
   * a network failure. Nodes that are expected to be down, or were replaced, do not count.
   */
  private Optional<String> checkMassFailure() {
    List<DraftNode> expected =
        draft.nodes().stream().filter(node -> node.reachable || !mayBeDown(node)).toList();
    long suspect = expected.stream().filter(node -> !node.reachable).count();
    return 3 * suspect > expected.size()
        ? blocked(
            "%s of %s nodes do not answer, which is more than a third", suspect, expected.size())
        : ALLOWED;
  }

  private static boolean mayBeDown(DraftNode node) {
    return node.isLeaving() || isInMaintenance(node) || node.groups.isEmpty();
  }

  /** Returns why steps that are not urgent must wait. */
  Optional<String> checkNonUrgentStepsAllowed() {
    return automaticBlockReason.or(this::checkNoRestart);
  }

  private Optional<String> checkNoRestart() {
    return draft.nodes().stream()
        .filter(node -> node.restarting)
        .findFirst()
        .map(node -> node.name + " is being restarted");
  }

  /** Gives priority to repairs and drains, for which rebalancing could keep a new node busy. */
  Optional<String> checkNoUrgentMoves() {
    return draft.urgentMoves > 0 ? blocked("repairs and drains go first") : ALLOWED;
  }

  Optional<String> checkMoveLimit() {
    return draft.nonUrgentMoves >= maxMoves
        ? blocked("%s replicas are moving already (max-moves)", draft.nonUrgentMoves)
        : ALLOWED;
  }

  /** Blocks leader balancing during replica moves, which may also move a leadership. */
  Optional<String> checkNoReplicaMoves() {
    return draft.urgentMoves + draft.nonUrgentMoves + draft.queuedMoves > 0
        ? blocked("replicas move first")
        : ALLOWED;
  }

  /** Blocks leader balancing while a leader changes, as the leader counts are then unreliable. */
  Optional<String> checkLeadersKnown() {
    for (DraftGroup group : draft.groups) {
      boolean hasMajority =
          2 * group.voters.stream().filter(voter -> voter.reachable).count() > group.voters.size();
      boolean isKnown = group.leader != null && group.voters.contains(group.leader);
      if (group.spec.hasLeaderMove() || (!isKnown && group.isActive() && hasMajority)) {
        return blocked("%s is changing its leader", group.name);
      }
    }
    return ALLOWED;
  }

  /**
   * Keeps the metadata group's leader in place while it is waiting to declare a node dead, because
   * a new leader would restart that timeout.
   */
  Optional<String> checkMetaLeaderMayMove(DraftGroup group) {
    return !group.name.equals(GroupView.META)
        ? ALLOWED
        : draft.nodes().stream()
            .filter(node -> !node.reachable && !mayBeDown(node) && !node.health.isDead())
            .findFirst()
            .map(node -> "the leader of meta is waiting for " + node.name);
  }

  /** Blocks slot migration, which adds writes to every log, while a node is unhealthy or slow. */
  Optional<String> checkCommitLatency() {
    return draft.nodes().stream()
        .filter(node -> !node.groups.isEmpty())
        .filter(node -> !node.reachable || isUnhealthy(node) || isSlow(node))
        .findFirst()
        .map(node -> "commits may be slow, because %s is not healthy".formatted(node.name));
  }

  private static boolean isSlow(DraftNode node) {
    return node.status.getFsyncP99Micros() > SLOW_FSYNC_MICROS;
  }

  // ---- node checks ----

  static boolean isInMaintenance(DraftNode node) {
    return node.spec.getPaused() || node.restarting;
  }

  /**
   * Returns whether balancing must assign nothing to the node. This applies even before its
   * symptoms have lasted long enough for it to be marked as degraded.
   */
  static boolean isUnhealthy(DraftNode node) {
    return !node.health.isHealthy();
  }

  /** A live voter must never be replaced by an unreachable one. */
  static boolean isReachableTarget(DraftNode target) {
    return target.reachable;
  }

  /** Returns whether both nodes are in the same configured set, within which replicas move. */
  static boolean inSameNodePool(DraftNode from, DraftNode to) {
    return from.spec.getSet().equals(to.spec.getSet());
  }

  /** Checks that the node has the long-term capacity for another replica of the given size. */
  Optional<String> checkCapacity(DraftNode node, long bytes) {
    return checkDiskMargin(node, bytes)
        .or(() -> checkDiskLimit(node, bytes))
        .or(() -> checkReplicaLimit(node));
  }

  static Optional<String> checkDiskMargin(DraftNode node, long bytes) {
    long left = node.status.getDiskUsableBytes() - node.incomingBytes - bytes;
    return node.status.getDiskFull() || left < DISK_MARGIN_BYTES
        ? Optional.of(node.name + " has too little disk space")
        : ALLOWED;
  }

  Optional<String> checkDiskLimit(DraftNode node, long bytes) {
    long total = node.status.getDiskTotalBytes();
    long used = total - node.status.getDiskUsableBytes() + node.incomingBytes + bytes;
    return total > 0 && used * 100 > total * maxDiskPercent
        ? Optional.of(
            "the disk of "
                + node.name
                + " would be "
                + Math.ceilDiv(used * 100, total)
                + " % full (max-disk-percent)")
        : ALLOWED;
  }

  private Optional<String> checkReplicaLimit(DraftNode node) {
    long limit =
        maxReplicas > 0 ? maxReplicas : node.status.getHeapBytes() / HEAP_BYTES_PER_REPLICA;
    return limit > 0 && node.groups.size() >= limit
        ? Optional.of(node.name + " has reached its limit of " + limit + " replicas (max-replicas)")
        : ALLOWED;
  }

  static Optional<String> checkNoIncomingSnapshot(DraftNode node) {
    DraftGroup incoming = node.incomingSnapshotGroup;
    return incoming != null ? blocked("%s is receiving %s", node.name, incoming.name) : ALLOWED;
  }

  /** Blocks steps to a node that has just started, because it is still slow and may fail again. */
  Optional<String> checkUptime(DraftNode node) {
    long remainingMillis = minUptimeMillis - node.status.getUptimeMillis();
    return remainingMillis > 0
        ? blocked(
            "%s has just started; %s to go (min-uptime)",
            node.name, formatDuration(remainingMillis))
        : ALLOWED;
  }

  /**
   * Checks the node's uptime. With sites, the same delay also applies after a node was unreachable,
   * because its link may fail again.
   */
  Optional<String> checkNodeStable(DraftNode node) {
    HealthMark storedHealth = node.health.storedHealth();
    long remainingMillis = 0;
    if (draft.sites.isEnabled() && storedHealth.getSilentSinceMillis() != 0) {
      remainingMillis = minUptimeMillis;
    } else if (draft.sites.isEnabled() && storedHealth.getBackSinceMillis() != 0) {
      remainingMillis = minUptimeMillis - millisSince(storedHealth.getBackSinceMillis());
    }
    return remainingMillis > 0
        ? blocked(
            "%s was silent lately; %s to go (min-uptime)",
            node.name, formatDuration(remainingMillis))
        : checkUptime(node);
  }

  /** Checks that the move improves the balance even if the plan's waiting steps never run. */
  static Optional<String> checkImprovesBalance(DraftNode from, DraftNode to) {
    return from.replicaCount - to.replicaCount < 2 ? blocked("earlier steps go first") : ALLOWED;
  }

  // ---- group checks ----

  static Optional<String> checkNoOtherMove(DraftGroup group) {
    return group.movesReplica ? blocked("another replica of %s moves first", group.name) : ALLOWED;
  }

  /** Checks that the leader has the voters that the plan assumes, and can start a change. */
  static Optional<String> checkMembershipSettled(DraftGroup group) {
    ReplicaStatus leader = group.leaderStatus;
    if (leader == null) {
      return blocked("%s has no leader", group.name);
    }
    boolean same =
        leader.getVotersCount() == group.voters.size()
            && group.voters.stream().allMatch(voter -> leader.getVotersList().contains(voter.id));
    return group.movesReplica || (leader.getMembershipSettled() && same)
        ? ALLOWED
        : blocked("the members of %s are changing", group.name);
  }

  /** Combines the group checks that may block a step indefinitely. */
  static Optional<String> checkGroupStable(DraftGroup group) {
    return checkMembershipSettled(group)
        .or(() -> checkAllMembersVoting(group))
        .or(() -> checkNoPendingJoin(group));
  }

  /** A group with a missing voter has no redundancy to spare for an optional step. */
  static Optional<String> checkAllMembersVoting(DraftGroup group) {
    if (!group.learners.isEmpty()) {
      return blocked("%s is a learner of %s", group.learners.getFirst().name, group.name);
    }
    return group.voters.stream()
        .filter(voter -> !isActiveVoter(group, voter))
        .findFirst()
        .map(voter -> "the voter of %s on %s is missing".formatted(group.name, voter.name));
  }

  private static boolean isActiveVoter(DraftGroup group, DraftNode node) {
    ReplicaStatus replica = group.replicas.get(node.id);
    return replica != null
        && (replica.getRole() == Role.ROLE_LEADER || replica.getRole() == Role.ROLE_FOLLOWER);
  }

  /** A node that waits to join means that an operator is about to change the membership. */
  static Optional<String> checkNoPendingJoin(DraftGroup group) {
    return group.replicas.values().stream()
            .anyMatch(
                each -> each.getMembershipStatus() == MembershipStatus.MEMBERSHIP_STATUS_JOINING)
        ? blocked("a node waits to be added to %s", group.name)
        : ALLOWED;
  }

  /** Blocks steps for a pinned group, whose nodes an operator has chosen. */
  static Optional<String> checkNotPinned(DraftGroup group) {
    return group.spec.getPinned()
        ? blocked("%1$s is pinned to its nodes; run flotilla placement unpin %1$s", group.name)
        : ALLOWED;
  }

  /** Enforces the cooldown after every membership change, including an operator's. */
  Optional<String> checkMembershipCooldown(DraftGroup group) {
    var layout = draft.state.groups().get(group.id);
    // The layout has the current membership, and the spec the log index of the last change that was
    // timestamped. A newer change counts as having just happened.
    boolean unrecorded =
        layout != null && layout.getMembers().getIndex() != group.spec.getMembersIndex();
    long changedMillis = unrecorded ? nowMillis : group.spec.getMembersChangedAtMillis();
    return unrecorded || changedMillis != 0
        ? checkCooldown(
            "the members of " + group.name + " have changed", millisSince(changedMillis))
        : ALLOWED;
  }

  /** Enforces the cooldown after a transfer. A regularly elected leader may move immediately. */
  Optional<String> checkLeaderCooldown(DraftGroup group) {
    return checkCooldown(
        "the leadership of " + group.name + " was transferred", sinceTransfer(group));
  }

  private static long sinceTransfer(DraftGroup group) {
    return group.replicas.values().stream()
        .filter(ReplicaStatus::hasSinceTransferMillis)
        .mapToLong(ReplicaStatus::getSinceTransferMillis)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Enforces the short pause that replaces the cooldown for transfers to a preferred site. A group
   * accepts no writes during a transfer, so retrying a failing one without a pause would keep the
   * group unavailable. See also {@link #TRANSFER_PAUSE_MILLIS}.
   */
  Optional<String> checkPauseAfterTransfer(DraftGroup group, DraftNode to) {
    ReplicaStatus target = group.replicas.get(to.id);
    if (target == null
        || group.leaderStatus == null
        || target.getTerm() != group.leaderStatus.getTerm()) {
      return blocked("%s is changing its leader", group.name);
    }
    long remainingMillis = Math.min(TRANSFER_PAUSE_MILLIS, minUptimeMillis) - sinceTransfer(group);
    return remainingMillis > 0
        ? blocked(
            "the leadership of %s has just moved; %s to go",
            group.name, formatDuration(remainingMillis))
        : ALLOWED;
  }

  /** Checks that the node is ready to lead. Without sites, only its uptime is checked. */
  Optional<String> checkReadyToLead(DraftGroup group, DraftNode node) {
    return draft.sites.isEnabled()
        ? checkNodeStable(node)
            .or(() -> checkNotRecentlyDeposed(group, node))
            .or(() -> checkCaughtUp(group, node))
        : checkNodeStable(node);
  }

  /**
   * Blocks a transfer to a node that recently lost the leadership involuntarily. The cause may be a
   * link that keeps failing for a second, which is enough for an election, but too short for {@link
   * #checkNodeStable} to notice.
   */
  private Optional<String> checkNotRecentlyDeposed(DraftGroup group, DraftNode node) {
    ReplicaStatus replica = group.replicas.get(node.id);
    long remainingMillis =
        replica != null && replica.hasSinceDeposedMillis()
            ? minUptimeMillis - replica.getSinceDeposedMillis()
            : 0;
    return remainingMillis > 0
        ? blocked(
            "%s lost the leadership lately; %s to go (min-uptime)",
            node.name, formatDuration(remainingMillis))
        : ALLOWED;
  }

  /**
   * Checks that the voter has at least been sent the committed entries. A distant voter may need
   * minutes to catch up, and a transfer to it would block the group's writes without succeeding.
   */
  private static Optional<String> checkCaughtUp(DraftGroup group, DraftNode node) {
    ReplicaStatus leader = group.leaderStatus;
    boolean isBehind =
        leader != null
            && leader.getPeersList().stream()
                .anyMatch(peer ->
                    peer.getNode() == node.id && peer.getNextIndex() < leader.getCommitIndex());
    return isBehind ? blocked("%s is catching up with %s", node.name, group.name) : ALLOWED;
  }

  /** Sizes fluctuate, so a group must be far from its fair share for a whole cooldown. */
  Optional<String> checkImbalancePersists(DraftGroup group) {
    long sinceMillis = group.spec.getUnevenSinceMillis();
    return checkCooldown("this was first seen", sinceMillis == 0 ? 0 : millisSince(sinceMillis));
  }

  private Optional<String> checkCooldown(String what, long sinceMillis) {
    return sinceMillis < cooldownMillis
        ? blocked(
            "%s lately; %s to go (cooldown)", what, formatDuration(cooldownMillis - sinceMillis))
        : ALLOWED;
  }

  /**
   * Returns the absolute distance from a timestamp to now. A timestamp from a clock that was far
   * ahead thus counts as old; otherwise a cooldown would last until that future time.
   */
  long millisSince(long wallMillis) {
    return Math.abs(nowMillis - wallMillis);
  }

  /** Returns whether a leadership transfer to the voter would succeed and last. */
  static boolean canLead(DraftGroup group, DraftNode node) {
    ReplicaStatus leader = group.leaderStatus;
    if (leader == null
        || node.health.isDegraded()
        || !node.acceptsReplicas()
        || !isActiveVoter(group, node)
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
  static String formatDuration(long millis) {
    long seconds = Math.ceilDiv(millis, 1_000);
    return seconds < 120 ? seconds + " s" : Math.ceilDiv(seconds, 60) + " min";
  }
}
