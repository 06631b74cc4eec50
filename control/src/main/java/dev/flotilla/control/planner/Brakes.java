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

/** Why a step may not start. Each brake is one check, which gives its reason when it holds. */
final class Brakes {
  /** Even an operator's order leaves this much of a disk free. */
  static final long DISK_MARGIN_BYTES = 128L << 20;

  /** Without {@code max-replicas}, a node takes one replica for each of these of its heap. */
  private static final long HEAP_BYTES_PER_REPLICA = 2L << 20;

  private static final long SLOW_FSYNC_MICROS = 100_000;

  /** Longer than a node takes to stop after it has handed its leaderships on. */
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

  // The whole cluster.

  /** Holds every step that no operator has ordered. */
  Optional<String> automatic() {
    return automatic;
  }

  /** Holds even the steps that are meant for a time in which a whole site is silent. */
  Optional<String> switchedOff() {
    return switchedOff;
  }

  private Optional<String> level() {
    return draft.state.level() < Levels.V0_3
        ? holds("the cluster can still go back to 0.2; run flotilla upgrade finalize")
        : FREE;
  }

  private static Optional<String> paused(PlacementSettings settings) {
    return settings.paused() ? holds("placement is paused; run flotilla placement resume") : FREE;
  }

  /**
   * So many failures at once are more likely one of the network. A node that is expected to be
   * away, or has been replaced, is no such sign.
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

  /** Holds every step that the cluster can do without for now. */
  Optional<String> optional() {
    return automatic.or(this::restart);
  }

  private Optional<String> restart() {
    return draft.nodes().stream()
        .filter(node -> node.restarts)
        .findFirst()
        .map(node -> node.name + " is being restarted");
  }

  /** A new node would otherwise be busy with its share while a drain needs it. */
  Optional<String> urgentFirst() {
    return draft.urgentMoves > 0 ? holds("repairs and drains go first") : FREE;
  }

  Optional<String> moveLimit() {
    return draft.otherMoves >= maxMoves
        ? holds("%s replicas are moving already (max-moves)", draft.otherMoves)
        : FREE;
  }

  /** A replica that moves may take its leadership away. */
  Optional<String> replicasFirst() {
    return draft.urgentMoves + draft.otherMoves + draft.queuedMoves > 0
        ? holds("replicas move first")
        : FREE;
  }

  /** The leaders cannot be counted while some are changing. */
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

  /** A new driver would begin the wait for a silent node again. */
  Optional<String> driverStays(DraftGroup group) {
    return !group.name.equals(GroupView.META)
        ? FREE
        : draft.nodes().stream()
            .filter(node -> !node.answers && !isExcused(node) && !node.health.isDead())
            .findFirst()
            .map(node -> "the leader of meta is waiting for " + node.name);
  }

  /** Moving slots adds writes to every node's log. */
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

  // A node.

  static boolean isInMaintenance(DraftNode node) {
    return node.spec.getPaused() || node.restarts;
  }

  /** Balancing gives such a node nothing, also before it counts as degraded. */
  static boolean isSick(DraftNode node) {
    return !node.health.isHealthy();
  }

  /** Without it a live voter could be replaced by a silent one. */
  static boolean keepsLiveVoters(DraftNode target) {
    return target.answers;
  }

  static boolean staysInSet(DraftNode from, DraftNode to) {
    return from.spec.getSet().equals(to.spec.getSet());
  }

  /** Why the node cannot take a replica of this size for good. */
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

  /** A node that has just started is slow, and may be about to fail again. */
  Optional<String> uptime(DraftNode node) {
    long leftMillis = minUptimeMillis - node.status.getUptimeMillis();
    return leftMillis > 0
        ? holds("%s has just started; %s to go (min-uptime)", node.name, words(leftMillis))
        : FREE;
  }

  /** With sites, the same holds for a node that was cut off: its link may break again. */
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

  /** Steps that wait were counted as done, so the one after them must be worth it by itself. */
  static Optional<String> spreadShrinks(DraftNode from, DraftNode to) {
    return from.replicas - to.replicas < 2 ? holds("earlier steps go first") : FREE;
  }

  // A group.

  static Optional<String> oneChangePerGroup(DraftGroup group) {
    return group.movesReplica ? holds("another replica of %s moves first", group.name) : FREE;
  }

  /** Whether the leader has the voters that the plan is made for, and can change them. */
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

  /** The brakes of a group that may hold for any length of time. */
  static Optional<String> undisturbed(DraftGroup group) {
    return settled(group).or(() -> complete(group)).or(() -> operatorAtWork(group));
  }

  /** A group with a voter missing has no reserve for a step that it can do without. */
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

  /** An operator who has started a node with {@code --join} is about to change the members. */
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

  /** It follows every change of members, by the planner or by an operator. */
  Optional<String> membersCooldown(DraftGroup group) {
    var layout = draft.state.groups().get(group.id);
    boolean unseen =
        layout != null && layout.getMembers().getIndex() != group.spec.getMembersIndex();
    long changedMillis = unseen ? nowMillis : group.spec.getMembersChangedAtMillis();
    return unseen || changedMillis != 0
        ? cooldown("the members of " + group.name + " have changed", since(changedMillis))
        : FREE;
  }

  /** It follows every transfer. A leader that an election has chosen may move at once. */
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
   * Takes the place of the cooldown for {@code prefer}. A node that is stopping must not get its
   * leaderships back, and transfers that fail must leave the group time to serve.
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

  /** Without sites, this asks only for the node's uptime. */
  Optional<String> readyToLead(DraftGroup group, DraftNode node) {
    return draft.sites.applies()
        ? steady(node).or(() -> deposed(group, node)).or(() -> behind(group, node))
        : steady(node);
  }

  /** A link that fails for a second at a time causes elections, but no silence that is marked. */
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
   * A distant voter may catch up from the log for minutes, and a transfer to it would hold the
   * group's writes in vain. One that keeps up has at least been sent what is committed.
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

  /** Bytes come and go, so they must stay uneven for a while. */
  Optional<String> staysUneven(DraftGroup group) {
    long sinceMillis = group.spec.getUnevenSinceMillis();
    return cooldown("this was first seen", sinceMillis == 0 ? 0 : since(sinceMillis));
  }

  private Optional<String> cooldown(String what, long sinceMillis) {
    return sinceMillis < cooldownMillis
        ? holds("%s lately; %s to go (cooldown)", what, words(cooldownMillis - sinceMillis))
        : FREE;
  }

  /** A driver whose clock was far ahead must not hold a group for that long. */
  long since(long wallMillis) {
    return Math.abs(nowMillis - wallMillis);
  }

  /**
   * Whether a transfer to the voter would succeed, and stay: a node with a full disk hands its
   * leaderships on by itself.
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

  /** As in {@code 40 s} and {@code 9 min}, rounded up. */
  static String words(long millis) {
    long seconds = Math.ceilDiv(millis, 1_000);
    return seconds < 120 ? seconds + " s" : Math.ceilDiv(seconds, 60) + " min";
  }
}
