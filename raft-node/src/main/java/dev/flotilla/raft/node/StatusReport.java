package dev.flotilla.raft.node;

import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.admin.v1.BackgroundStatus;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.replica.Replica;
import dev.flotilla.raft.replica.ReplicaContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** Builds the admin API's status message for a node and its replicas. */
final class StatusReport {
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private final ReplicaContext context;
  private final NodeOptions options;
  private final WriteAheadLog wal;
  private final RecentPercentile fsyncs;
  private final RecentPercentile clientDelays;
  private final long incarnation;
  private final String version;

  StatusReport(ReplicaContext context, WriteAheadLog wal, long incarnation) {
    this.context = context;
    this.options = context.options;
    this.wal = wal;
    this.fsyncs = new RecentPercentile(context.metrics.fsync, context.metrics.startedNanos());
    this.clientDelays =
        new RecentPercentile(context.metrics.clientDelay, context.metrics.startedNanos());
    this.incarnation = incarnation;
    String implementation = StatusReport.class.getPackage().getImplementationVersion();
    this.version = implementation == null ? "development" : implementation;
  }

  NodeStatus.Builder build(Collection<Replica> replicas) {
    NodeStatus.Builder status =
        NodeStatus.newBuilder()
            .setNode(options.node())
            .setName(options.name())
            .setCluster(options.clusterId())
            .setPid(ProcessHandle.current().pid())
            .setIncarnation(incarnation)
            .setUptimeMillis((context.nowNanos - context.metrics.startedNanos()) / NANOS_PER_MILLI)
            .setVersion(version)
            .setWalBytes(wal.sizeBytes())
            .setFsyncs(wal.syncs())
            .setDiskUsableBytes(context.disk.usableBytes(context.nowNanos))
            .setDiskTotalBytes(context.disk.totalBytes())
            .setDiskFull(context.disk.isFull(context.nowNanos))
            .setBackground(background())
            .setFsyncP99Micros(fsyncs.p99Nanos(context.nowNanos) / 1_000);
    context.backupRetention.status(replicas, context.clock).ifPresent(status::setBackup);
    for (Replica replica : replicas) {
      status.addReplicas(build(replica));
    }
    return status;
  }

  private ReplicaStatus build(Replica replica) {
    CoreStatus core = replica.status();
    GroupMetrics metrics = replica.metrics;
    String failure = replica.failure();
    ReplicaStatus.Builder status =
        ReplicaStatus.newBuilder()
            .setGroup(replica.group)
            .setGroupName(replica.name)
            .setRole(failure == null ? role(core.role()) : Role.ROLE_FAILED)
            .setTerm(core.term())
            .setLeader(failure == null ? core.leader() : 0)
            .setCommitIndex(core.commitIndex())
            .setAppliedIndex(core.appliedIndex())
            .setFirstIndex(core.base().index() + 1)
            .setLastIndex(core.lastIndex())
            .addAllVoters(core.membership().voters())
            .addAllLearners(core.membership().learners())
            .setElections(core.elections())
            .setLeaderChanges(metrics.leaderChanges.get())
            .setSnapshotsSent(metrics.snapshotsSent.get())
            .setSnapshotsInstalled(metrics.snapshotsInstalled.get())
            .setCompactions(metrics.compactions.get())
            .setIncarnation(core.incarnation())
            .setMembershipStatus(membershipStatus(core.membershipStatus()))
            .addAllMembers(members(core))
            .setMembershipIndex(core.membershipIndex())
            .setMembershipTerm(core.membershipTerm())
            // Settled means committed and not joint.
            .setMembershipSettled(core.membershipSettled())
            // Why the state machine cannot serve clients, or empty if it can.
            .setOutOfService(replica.outOfServiceReason().orElse(""))
            .setTimeAheadMillis(replica.cuts.timeAheadMillis())
            .setWriteStallMillis(replica.recentStallMillis())
            .setKeys(replica.stateSize().keys())
            .setStateBytes(replica.stateSize().bytes());
    StateMachine.Unfinished unfinished = replica.unfinishedTransactions();
    status.setLocks(unfinished.locks()).setDecisions(unfinished.decisions());
    // Only the leader reports a lock's age, because a lagging follower may still have a lock that
    // was resolved long ago.
    if (unfinished.lockedSinceMillis() > 0 && status.getRole() == Role.ROLE_LEADER) {
      status.setOldestLockMillis(
          Math.max(0, replica.cuts.groupMillis() - unfinished.lockedSinceMillis()));
      long ordinarySince = unfinished.ordinaryLockedSinceMillis();
      status.setOldestOrdinaryLockMillis(
          ordinarySince == 0 ? 0 : Math.max(0, replica.cuts.groupMillis() - ordinarySince));
    }
    if (core.sinceLeaderContactNanos() != Long.MAX_VALUE) {
      status.setSinceLeaderContactMillis(core.sinceLeaderContactNanos() / NANOS_PER_MILLI);
    }
    replica
        .transfers
        .sinceRequestedNanos()
        .ifPresent(nanos -> status.setSinceTransferMillis(nanos / NANOS_PER_MILLI));
    replica
        .transfers
        .sinceDeposedNanos()
        .ifPresent(nanos -> status.setSinceDeposedMillis(nanos / NANOS_PER_MILLI));
    if (failure != null) {
      status.setFailure(failure);
    }
    for (CoreStatus.PeerStatus peer : core.peers()) {
      status.addPeers(
          PeerProgress.newBuilder()
              .setNode(peer.node())
              .setState(peer.state())
              .setMatchIndex(peer.matchIndex())
              .setNextIndex(peer.nextIndex())
              .setSinceContactMillis(peer.sinceContactNanos() / NANOS_PER_MILLI));
    }
    return status.build();
  }

  private List<MemberStatus> members(CoreStatus core) {
    Membership membership = core.membership();
    List<MemberStatus> members = new ArrayList<>();
    for (int node : membership.all()) {
      Member member = membership.member(node);
      MemberStatus.Builder status =
          MemberStatus.newBuilder()
              .setNode(node)
              .setVoter(membership.isVoter(node))
              .setLeaving(membership.isVoter(node) && !membership.voters().contains(node))
              .setArriving(
                  membership.isJoint()
                      && membership.isVoter(node)
                      && !membership.outgoingVoters().contains(node))
              .setIncarnation(member.incarnation())
              .setAddress(context.addresses.resolve(node, member.address()))
              .setPromote(member.promote())
              .setReplaces(member.replaces());
      for (CoreStatus.PeerStatus peer : core.peers()) {
        // An incarnation is unknown if it sends messages as this member, but the membership lists
        // another.
        if (peer.node() == node) {
          status
              .setUnknownIncarnation(peer.unknownIncarnation())
              .setCaughtUp(membership.isLearner(node) && peer.caughtUp());
        }
      }
      members.add(status.build());
    }
    return members;
  }

  private static MembershipStatus membershipStatus(
      dev.flotilla.raft.core.MembershipStatus membershipStatus) {
    return switch (membershipStatus) {
      case MEMBER -> MembershipStatus.MEMBERSHIP_STATUS_MEMBER;
      case JOINING -> MembershipStatus.MEMBERSHIP_STATUS_JOINING;
      // The membership lists another incarnation of this node's replica.
      case REPLACED -> MembershipStatus.MEMBERSHIP_STATUS_REPLACED;
      case REMOVED -> MembershipStatus.MEMBERSHIP_STATUS_REMOVED;
    };
  }

  private static Role role(dev.flotilla.raft.core.Role role) {
    return switch (role) {
      case LEADER -> Role.ROLE_LEADER;
      case FOLLOWER -> Role.ROLE_FOLLOWER;
      case PRE_CANDIDATE, CANDIDATE -> Role.ROLE_CANDIDATE;
      case LEARNER -> Role.ROLE_LEARNER;
    };
  }

  private BackgroundStatus.Builder background() {
    double debt =
        Stream.of(BackgroundKind.values()).mapToDouble(context.budget::debt).max().orElse(0);
    return BackgroundStatus.newBuilder()
        .setClientDelayP99Micros(clientDelays.p99Nanos(context.nowNanos) / 1_000)
        .setShare((float) context.budget.share())
        .setDebt((float) debt);
  }
}
