package dev.flotilla.simulation.check;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.proto.raft.v1.SnapshotProgress;
import dev.flotilla.proto.raft.v1.SnapshotStatus;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.core.MembershipStatus;
import dev.flotilla.raft.core.Role;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.replica.ReplicaView;
import dev.flotilla.raft.snapshot.SnapshotStore;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.DeterministicRandom;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RunObserver;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * Checks the Raft, durability and resource invariants after every event of a simulation run. A pass
 * is one iteration of a node's thread, a roll call is a balancer's ReadIndex-style quorum check,
 * and an incarnation is a replica's random id, which changes when its disk is lost. A log's base is
 * its compaction point, bulk messages transfer snapshots, and a host is damaged from the loss or
 * corruption of its disk until it has rejoined its groups. Coverage marks count the situations that
 * a run has reached.
 */
public final class InvariantChecker implements RunObserver {
  /**
   * The allowed difference between two clocks due to drift and slow disks. Injected clock jumps are
   * much larger.
   */
  private static final long CLOCK_TOLERANCE_MILLIS = 60_000;

  /**
   * Sampling rate (1 in N) for checks of a disk's durable image (what would survive a power loss),
   * which are expensive.
   */
  private static final int IMAGE_SAMPLE_RATE = 40;

  private static final int PASSES_PER_BOUNDS_CHECK = 500;

  /** The limit on a node's disk usage. A correct run needs only a fraction of it. */
  private static final long MAX_DISK_BYTES = 16L << 20;

  private static final long MAX_LOG_ENTRIES = 20_000;
  private static final long FAR_BEHIND_ENTRIES = 50;

  private final World world;
  private final ClusterPlan plan;
  private final IntFunction<CommandChecker> commands;
  private final IntPredicate removed;
  private final CoverageMarks marks;
  private final Map<Integer, RaftLogChecker> logs = new TreeMap<>();
  private final RollCallChecker rollCalls;
  private final LogChecksumChecker checksums = new LogChecksumChecker();
  private final Map<Integer, ApplyChecker> applyCheckers = new TreeMap<>();

  /** The per-replica checkers, by group and then by node. */
  private final Map<Integer, Map<Integer, ReplicaChecks>> replicas = new TreeMap<>();

  /** Ids of snapshot transfers that were offered but have sent no chunk yet. */
  private final Set<Long> offered = new TreeSet<>();

  private long passes;
  private long samples;

  /**
   * Creates the checker.
   *
   * @param commands returns the command checker of a group; first called when a node starts
   * @param removed tests whether a group has been removed from the cluster
   */
  public InvariantChecker(World world, IntFunction<CommandChecker> commands, IntPredicate removed) {
    this.removed = removed;
    this.world = world;
    this.plan = world.plan();
    this.commands = commands;
    this.marks = world.coverage();
    this.rollCalls = new RollCallChecker(world);
  }

  /**
   * Returns the checker of a group's logs. The checker keeps a copy of each replica's log, which
   * {@code forget} drops when the replica stops.
   */
  private RaftLogChecker logs(int group) {
    return logs.computeIfAbsent(
        group, _ -> new RaftLogChecker(group, marks, node -> world.host(node).clock().nanoTime()));
  }

  private ReplicaChecks replica(int node, int group) {
    return replicas
        .computeIfAbsent(group, id -> new TreeMap<>())
        .computeIfAbsent(
            node, id -> new ReplicaChecks("n" + node + " of g" + group, plan.raft(), marks));
  }

  @Override
  public void onStarted(Host host) {
    marks.hitIf(host.startCount() > 1, CoverageMark.NODE_RESTARTED);
    for (int group : host.groups()) {
      ReplicaView view = host.view(group);
      if (view != null) {
        onReplicaOpened(host, group, view);
      }
    }
  }

  private void onReplicaOpened(Host host, int group, ReplicaView view) {
    ReplicaChecks replica = replica(host.id(), group);
    replica.open = true;
    if (!host.isDamaged()) {
      // An undamaged member must keep its incarnation across a restart.
      replica.checkIdentity(view.status());
    }
    // The replica must still have the term, vote and entries that it has acknowledged.
    replica.durability.check(view, logs(group)::isCommitted);
    StateMachine machine = host.stateMachine(group);
    marks.hitIf(
        machine != null && machine.applied().index() < view.status().lastIndex(),
        CoverageMark.STATE_BEHIND_LOG_AT_START);
    marks.hitIf(view.status().lastIndex() < replica.sentUpTo, CoverageMark.UNSYNCED_ENTRIES_LOST);
    replica.sentUpTo = 0;
    logs(group).check(host.id(), view, index -> {});
  }

  @Override
  public void onReplicaDelete(Host host, int group) {
    replica(host.id(), group).deleted = true;
    CoreStatus status = host.status(group);
    Membership membership = logs(group).newestMembership();
    if (!removed.test(group)
        && status != null
        && membership.voters().contains(host.id())
        && membership.incarnationOf(host.id()) == status.incarnation()) {
      throw new Violation(
          "no voter is deleted",
          "n%d deletes its replica of g%d: %s".formatted(host.id(), group, membership));
    }
  }

  @Override
  public void onEnded(Host host, String cause) {
    for (int group : host.groups()) {
      logs(group).forget(host.id());
      replica(host.id(), group).open = false;
    }
    marks.hitIf(
        cause.startsWith("could not start") && host.isDamaged(),
        CoverageMark.DAMAGE_REFUSED_AT_START);
    marks.hitIf(cause.startsWith("power"), CoverageMark.POWER_LOST);
    marks.hitIf(cause.startsWith("power cut inside"), CoverageMark.POWER_CUT_INSIDE_A_PASS);
    marks.hitIf(world.hosts().stream().noneMatch(Host::isUp), CoverageMark.ALL_NODES_DOWN);
    if (cause.startsWith("could not start")) {
      marks.hit(CoverageMark.START_FAILED);
      if (!host.hasStorageFault() && !host.isDamaged()) {
        world.report(
            new Violation("a node can start from what it left", "n" + host.id() + " " + cause));
      }
    }
    Host.Exit exit = host.exit();
    if (exit != null) {
      // A node exits with code 70 after a storage failure.
      marks.hitIf(exit.code() == 70, CoverageMark.EXIT_70);
      if (exit.code() != 70 || !host.hasStorageFault()) {
        world.report(
            new Violation("nodes end for storage failures only", "n" + host.id() + " " + exit));
      }
    }
  }

  @Override
  public void afterPass(Host host, String thread) {
    passes++;
    world.trace().event(host.id(), thread, 0, 0, 0);
    for (int group : host.groups()) {
      ReplicaView view = host.view(group);
      ReplicaChecks replica = replica(host.id(), group);
      if (view != null) {
        if (!replica.open) {
          onReplicaOpened(host, group, view);
        }
        check(host, group, view);
        if (thread.equals(Host.LOOP)) {
          // A leader must step down when no quorum responds (CheckQuorum).
          replica.quorumContact.check(view.status());
          // A read lease must rest on heartbeats that a quorum has acknowledged.
          replica.heartbeatRounds.checkLease(host.id(), view.status(), host.clock().nanoTime());
        }
      } else if (replica.open) {
        replica.onClosed();
        logs(group).forget(host.id());
      }
    }
    if (host.isDamaged() && hasRejoined(host)) {
      host.setDamaged(false);
      marks.hit(CoverageMark.DAMAGED_REPLICA_WHOLE_AGAIN);
      world.trace().message(host.id(), "whole again");
    }
    if (passes % PASSES_PER_BOUNDS_CHECK == 0) {
      checkBounds(host);
    }
  }

  /** Returns whether all groups of a damaged host have readmitted or removed its replicas. */
  private boolean hasRejoined(Host host) {
    return host.groups().stream()
        .allMatch(group -> {
          ReplicaView view = host.view(group);
          Membership membership = logs(group).newestMembership();
          boolean isMember =
              view != null
                  && membership.voters().contains(host.id())
                  && !membership.isJoint()
                  && membership.incarnationOf(host.id()) == view.status().incarnation()
                  && view.status().membershipStatus() == MembershipStatus.MEMBER;
          return isMember || (view != null && !membership.contains(host.id()));
        });
  }

  private void check(Host host, int group, ReplicaView view) {
    int node = host.id();
    if (view.failure() != null) {
      throw new Violation(
          "replicas do not fail", "n%d of g%d: %s".formatted(node, group, view.failure()));
    }
    CoreStatus status = view.status();
    ReplicaChecks replica = replica(node, group);
    replica.recordIdentity(status);
    boolean wasLeader = logs(group).leads(node);
    boolean isLeader = status.role() == Role.LEADER;
    logs(group).check(node, view, index -> replica.durability.onTruncatedAfter(index, view));
    checksums.check(node, group, status);
    // Record how far the leader has committed, to check that later roll calls report no older
    // state.
    StateMachine machine = isLeader && world.hasReadCaches() ? host.stateMachine(group) : null;
    if (machine != null) {
      rollCalls.recordCommit(group, machine.applied().index(), status.term());
    }
    if (isLeader && !wasLeader) {
      replica.election.checkElected(node, status);
    }
    marks.hitIf(
        wasLeader && !isLeader && host.diskFaults().isSlow(),
        CoverageMark.SLOW_DISK_COST_THE_LEADERSHIP);
    Membership membership = status.membership();
    marks.hitIf(membership.isJoint(), CoverageMark.JOINT_MEMBERSHIP);
    marks.hitIf(!membership.learners().isEmpty(), CoverageMark.LEARNER);
    marks.hitIf(
        isLeader && !membership.voters().contains(node),
        CoverageMark.LEADER_OUTSIDE_ITS_MEMBERSHIP);
    marks.hitIf(
        status.membershipStatus() == MembershipStatus.REMOVED,
        CoverageMark.REMOVED_REPLICA_STILL_RUNNING);
    for (CoreStatus.PeerStatus peer : status.peers()) {
      marks.hitIf(
          status.lastIndex() - peer.matchIndex() > FAR_BEHIND_ENTRIES,
          CoverageMark.FOLLOWER_FAR_BEHIND);
    }
    world.trace().event(node, "state", status.term(), status.commitIndex(), group);
  }

  private void checkBounds(Host host) {
    long used = Long.MAX_VALUE - host.disk().usableBytes();
    boolean unlimited = used >= 0 && used < Long.MAX_VALUE / 2;
    if (unlimited && used > MAX_DISK_BYTES) {
      throw new Violation("disk use is bounded", "n" + host.id() + " uses " + used + " bytes");
    }
    marks.hitIf(segments(host) > 3, CoverageMark.LOG_OF_SEVERAL_SEGMENTS);
    for (int group : host.groups()) {
      CoreStatus status = host.status(group);
      if (status != null && status.lastIndex() - status.base().index() > MAX_LOG_ENTRIES) {
        throw new Violation("logs are compacted", "n" + host.id() + " of g" + group);
      }
    }
  }

  private static int segments(Host host) {
    try {
      return (int) host.disk().list("wal").stream().filter(name -> name.contains(".wal")).count();
    } catch (IOException e) {
      throw DurableImage.unreadable(host.id(), e);
    }
  }

  @Override
  public void onSend(Host host, MessageBatch batch) {
    for (RaftMessage message : batch.getMessagesList()) {
      ReplicaView view = host.view(message.getGroup());
      if (view != null) {
        onSend(host, message, view);
      }
    }
  }

  /**
   * Checks a sent message. For a message that only leaders send, {@code leads(node, term)} checks
   * that the term has no other leader.
   */
  private void onSend(Host host, RaftMessage message, ReplicaView view) {
    int node = host.id();
    int group = message.getGroup();
    String type = message.getBodyCase().name();
    world.trace().event(node, type, message.getTo(), message.getTerm(), group);
    ReplicaChecks replica = replica(node, group);
    replica.durability.checkSent(message, view);
    rollCalls.onSend(host, message);
    switch (message.getBodyCase()) {
      case APPEND_ENTRIES -> {
        logs(group).leads(node, message.getTerm());
        replica.sentUpTo =
            message.getAppendEntries().getPrevIndex()
                + message.getAppendEntries().getEntriesCount();
      }
      case HEARTBEAT -> {
        logs(group).leads(node, message.getTerm());
        replica.heartbeatRounds.onSent(
            message.getTerm(), message.getHeartbeat().getRound(), host.clock().nanoTime());
      }
      case TIMEOUT_NOW -> {
        logs(group).leads(node, message.getTerm());
        marks.hit(CoverageMark.TRANSFER_ASKED_FOR);
      }
      case PRE_VOTE_REPLY ->
          marks.hitIf(!message.getPreVoteReply().getGranted(), CoverageMark.PRE_VOTE_REFUSED);
      case VOTE_REPLY -> {
        marks.hitIf(!message.getVoteReply().getGranted(), CoverageMark.VOTE_REFUSED);
        if (message.getVoteReply().getGranted()) {
          checkDurable(host, group, 0, 0);
        }
      }
      case VOTE_REQUEST -> {
        marks.hitIf(
            message.getVoteRequest().getLeadershipTransfer(), CoverageMark.CAMPAIGN_BY_TRANSFER);
        checkDurable(host, group, 0, 0);
      }
      case APPEND_ENTRIES_REPLY -> {
        marks.hitIf(!message.getAppendEntriesReply().getSuccess(), CoverageMark.APPEND_REFUSED);
        boolean success =
            message.getAppendEntriesReply().getSuccess()
                && DurabilityChecker.isForCurrentLeader(message, view);
        long match = message.getAppendEntriesReply().getMatchIndex();
        long base = view.status().base().index();
        if (success && match > base) {
          long term = view.log().entries(match, match).getFirst().term();
          if (isSampled(node * 31L + 5)) {
            checkDurable(host, group, match, term);
          }
        } else if (success && match == base && base > 0) {
          // This reply may acknowledge a snapshot that was just installed.
          checkDurable(host, group, base, view.status().base().term());
          checkSnapshotOf(host, group, view.status().base());
        }
      }
      case PRE_VOTE_REQUEST, HEARTBEAT_REPLY, LOG_DIFFERS, BODY_NOT_SET -> {}
    }
  }

  @Override
  public void onReceive(Host host, MessageBatch batch) {
    // A keep-alive replaces the heartbeats of idle (quiescent) groups.
    marks.hitIf(batch.getKeepAlive(), CoverageMark.GROUP_QUIESCENT);
    for (RaftMessage message : batch.getMessagesList()) {
      ReplicaChecks replica = replica(host.id(), message.getGroup());
      if (message.hasHeartbeatReply()) {
        long round = message.getHeartbeatReply().getRound();
        replica.heartbeatRounds.onReply(message.getFrom(), message.getTerm(), round);
      }
      if (message.hasVoteReply() && message.getVoteReply().getGranted()) {
        replica.election.onVoteGranted(
            message.getFrom(), message.getIncarnation(), message.getTerm());
      }
      ReplicaView view = host.view(message.getGroup());
      if (view != null && message.hasVoteRequest()) {
        replica.durability.onVoteRequest(
            message.getFrom(), message.getTerm(), message.getVoteRequest());
        long term = message.getVoteRequest().getLastLogTerm();
        long index = message.getVoteRequest().getLastLogIndex();
        marks.hitIf(
            term < view.status().lastTerm()
                || (term == view.status().lastTerm() && index < view.status().lastIndex()),
            CoverageMark.CANDIDATE_WITH_SHORTER_LOG);
      }
    }
  }

  @Override
  public void onSendBulk(Host host, int toNode, BulkMessage message) {
    world.trace().event(host.id(), message.getBodyCase().name(), toNode, message.getGroup(), 0);
    switch (message.getBodyCase()) {
      case OFFER -> {
        marks.hit(CoverageMark.SNAPSHOT_OFFERED);
        offered.add(message.getOffer().getTransfer());
        SnapshotManifest manifest = message.getOffer().getManifest();
        logs(message.getGroup())
            .checkSnapshotOffer(
                host.id(),
                manifest.getIndex(),
                MembershipCodec.decode(manifest.getMembership().toByteArray()));
      }
      case CHUNK -> {
        boolean first = offered.remove(message.getChunk().getTransfer());
        marks.hitIf(
            first && (message.getChunk().getFile() > 0 || message.getChunk().getOffset() > 0),
            CoverageMark.SNAPSHOT_RESUMED);
      }
      case PROGRESS -> {
        SnapshotProgress progress = message.getProgress();
        if (progress.getStatus() == SnapshotStatus.SNAPSHOT_STATUS_COMPLETE && !host.isDamaged()) {
          checkSnapshotStored(host, message.getGroup(), progress.getIndex(), "");
        }
      }
      case BODY_NOT_SET -> {}
    }
  }

  /** Captures the state at a read's arrival, against which its reply is checked. */
  @Override
  public ReadArrival onReadArrival(Host host, int group) {
    ReplicaView view = host.view(group);
    long term = view == null ? 0 : view.status().term();
    return new ReadArrival(
        logs(group).committedIndex(),
        term,
        replica(host.id(), group).heartbeatRounds.lastRoundOf(term),
        view == null ? 0 : view.status().membershipIndex());
  }

  @Override
  public void onReadReply(Host host, int group, ReadArrival arrival) {
    StateMachine machine = host.stateMachine(group);
    if (machine != null && machine.applied().index() < arrival.committedIndex()) {
      throw new Violation(
          "reads see what was committed before",
          "n%d of g%d answers from %s, and %d was committed when it was asked"
              .formatted(host.id(), group, machine.applied(), arrival.committedIndex()));
    }
    ReplicaView view = host.view(group);
    if (view != null && !plan.raft().leaseReads()) {
      // A quorum must have acknowledged a heartbeat sent after the read arrived.
      replica(host.id(), group).heartbeatRounds.checkRead(arrival, host.id(), view.status());
    }
  }

  @Override
  public Consumer<Reply> onRollCall(Host host, int group) {
    return rollCalls.onArrival(host, group);
  }

  private boolean isSampled(long randomStreamId) {
    return DeterministicRandom.below(
            world.random().longAt(randomStreamId, samples++), IMAGE_SAMPLE_RATE)
        == 0;
  }

  /** Checks that the term, vote and acknowledged entry are durable when a message is sent. */
  private void checkDurable(Host host, int group, long index, long term) {
    if (host.isDamaged()) {
      return;
    }
    try (DurableImage image = new DurableImage(host, plan.wal())) {
      replica(host.id(), group).durability.check(image.hardState(group));
      if (index > 0 && !image.contains(group, index, term)) {
        throw new Violation(
            "nothing is told before it is durable",
            "n%d acknowledges entry %d of g%d, which is not on its disk"
                .formatted(host.id(), index, group));
      }
    }
  }

  /**
   * Checks that the snapshot at the start of the log is durable if the state machine has not
   * reached it yet (H33 and H42 in docs/internals/hazards.md).
   */
  private void checkSnapshotOf(Host host, int group, SnapshotMeta base) {
    StateMachine machine = host.stateMachine(group);
    if (machine == null || machine.applied().index() >= base.index() || host.isDamaged()) {
      return;
    }
    checkSnapshotStored(host, group, base.index(), "/" + base.index() + "-" + base.term());
  }

  /** Checks that the newest durable snapshot is intact and covers the acknowledged index. */
  private void checkSnapshotStored(Host host, int group, long index, String name) {
    try {
      String directory = "groups/g" + group + "/snapshots";
      SimulatedDisk image = host.disk().durableImage();
      SnapshotStore durable = new SnapshotStore(image, directory, group);
      SnapshotStore.StoredSnapshot latest = durable.latest().orElse(null);
      if (latest == null
          || latest.base().index() < index
          || !image.exists(directory + name)
          || !durable.verify(latest)) {
        throw new Violation(
            "a snapshot is durable before it is acknowledged",
            "n%d of g%d acknowledges the snapshot at %d".formatted(host.id(), group, index));
      }
    } catch (IOException e) {
      throw DurableImage.unreadable(host.id(), e);
    }
  }

  @Override
  public void onAcknowledged(int group, long index) {
    if (index < 1 || !isSampled(group * 37L + 6)) {
      return;
    }
    if (index > logs(group).committedIndex()) {
      throw new Violation(
          "what is acknowledged is committed", "g%d: entry %d".formatted(group, index));
    }
    // The voters at the time of the commit; "outgoing" are the old ones in joint consensus.
    RaftLogChecker.Committers committers = logs(group).committersOf(index);
    if (committers == null) {
      return;
    }
    checkMajority(group, index, committers.voters());
    if (!committers.outgoing().isEmpty()) {
      checkMajority(group, index, committers.outgoing());
    }
  }

  private void checkMajority(int group, long index, Set<Integer> voters) {
    int holders = 0;
    for (int node : voters) {
      Host host = world.host(node);
      if (host.isDamaged() || replica(node, group).deleted) {
        holders++; // the node may have had the entry before the damage or deletion
        continue;
      }
      try (DurableImage image = new DurableImage(host, plan.wal())) {
        holders += image.contains(group, index, logs(group).committedTerm(index)) ? 1 : 0;
      }
    }
    if (holders <= voters.size() / 2) {
      throw new Violation(
          "what is acknowledged is on a majority's disks",
          "g%d: entry %d is on %d of %s".formatted(group, index, holders, voters));
    }
  }

  @Override
  public void onRequestFailed(ErrorCode error) {
    switch (error) {
      case ERROR_CODE_NOT_LEADER -> marks.hit(CoverageMark.REDIRECTED);
      case ERROR_CODE_OVERLOADED -> marks.hit(CoverageMark.OVERLOADED);
      case ERROR_CODE_TIMEOUT -> marks.hit(CoverageMark.TIMED_OUT);
      case ERROR_CODE_DISK_FULL -> marks.hit(CoverageMark.DISK_FULL_REFUSAL);
      case ERROR_CODE_LEADERSHIP_LOST -> marks.hit(CoverageMark.LEADERSHIP_LOST_WITH_COMMANDS_OPEN);
      default -> {}
    }
  }

  @Override
  public StateMachine withChecks(Host host, int group, StateMachine machine) {
    ApplyChecker checker =
        applyCheckers.computeIfAbsent(
            group, _ -> new ApplyChecker(group, marks, commands.apply(group)));
    return new CheckedStateMachine(host.id(), machine, checker, () -> maxClockMillis(group), world);
  }

  /**
   * Returns an upper bound for the group's clock (the replicated time of its log entries): the
   * second-highest wall clock plus a tolerance. The group's clock advances only to a time that the
   * wall clocks of a quorum, so of at least two nodes, have reached.
   */
  private long maxClockMillis(int group) {
    long[] latest =
        world.hostsOf(group).stream()
            .mapToLong(node -> world.host(node).clock().maxWallMillis())
            .sorted()
            .toArray();
    return latest[Math.max(0, latest.length - 2)] + CLOCK_TOLERANCE_MILLIS;
  }
}
