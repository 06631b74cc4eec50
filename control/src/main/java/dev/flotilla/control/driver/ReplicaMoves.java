package dev.flotilla.control.driver;

import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.RemoveMember;
import dev.flotilla.proto.admin.v1.ReplaceMember;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.ReplicaMove;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the replica moves that are recorded in the metadata group. A replica moves from one node
 * to another through a Raft membership change.
 */
final class ReplicaMoves {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMoves.class);

  /** The minimum interval between requests to a leader that has rejected a change. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private static final long MIN_CATCH_UP_MILLIS = TimeUnit.MINUTES.toMillis(55);
  private static final long MAX_CATCH_UP_MILLIS = TimeUnit.DAYS.toMillis(1);

  /**
   * The transfer rate assumed for the time that a new replica gets to catch up. It is a third of
   * the snapshot transfer rate under load, because a snapshot's files are larger than the data size
   * that the leader reports.
   */
  private static final long CATCH_UP_BYTES_PER_MILLI = 4 << 10;

  private final NodeCalls nodes;

  /** Groups with a call in flight. */
  private final SortedSet<Integer> changing = new TreeSet<>();

  // By group id: when the last change was requested, and since when the target is unusable.
  private final SortedMap<Integer, Long> lastRequestNanos = new TreeMap<>();
  private final SortedMap<Integer, Long> targetStuckSince = new TreeMap<>();

  ReplicaMoves(NodeCalls nodes) {
    this.nodes = nodes;
  }

  /**
   * Requests the outstanding membership changes from the leaders. Records the moves that have
   * completed or been abandoned in {@code round}.
   */
  void advance(ClusterState state, NodeReports reports, long nowNanos, PlacementRound round) {
    for (GroupSpec spec : state.groupSpecs().values()) {
      if (!spec.hasReplicaMove()) {
        targetStuckSince.remove(spec.getId());
        lastRequestNanos.remove(spec.getId());
      } else if (isDone(state, spec)) {
        round.endStep(PlanStep.ofReplicaMove(spec), /* done= */ true);
      } else if (advance(state, reports, spec, nowNanos)) {
        round.endStep(PlanStep.ofReplicaMove(spec), /* done= */ false);
      }
    }
  }

  private static boolean isDone(ClusterState state, GroupSpec spec) {
    ReplicaMove move = spec.getReplicaMove();
    List<Member> recorded = state.members(spec.getId());
    return recorded.stream().noneMatch(member -> member.getNode() == move.getFrom())
        && recorded.stream()
            .anyMatch(member -> member.getNode() == move.getTo() && member.getVoter());
  }

  /** Advances one group's move, and returns true if the move is abandoned. */
  private boolean advance(ClusterState state, NodeReports reports, GroupSpec spec, long nowNanos) {
    int group = spec.getId();
    int from = spec.getReplicaMove().getFrom();
    int to = spec.getReplicaMove().getTo();
    ReplicaStatus leader = reports.leaderOf(group).orElse(null);
    if (leader == null || !leader.getMembershipSettled()) {
      return false;
    }
    boolean targetIsVoter = leader.getVotersList().contains(to);
    boolean sourceRemoved =
        !leader.getVotersList().contains(from) && !leader.getLearnersList().contains(from);
    if (targetIsVoter && sourceRemoved) {
      return false; // The group's leader will publish the new membership to the metadata group.
    }
    ChangeMembersRequest.Builder request = ChangeMembersRequest.newBuilder().setGroup(group);
    // A move to an unusable target must time out: while it lasts, no other replica of the group can
    // be replaced, and its nodes cannot be restarted.
    boolean targetUsable = reports.replicaRejectionReason(to, group).isEmpty();
    if (targetUsable) {
      targetStuckSince.remove(group);
    }
    boolean timedOut =
        !targetUsable
            && nowNanos - targetStuckSince.computeIfAbsent(group, _ -> nowNanos)
                >= PlacementSettings.of(state.placement()).destinationTimeout().toNanos();
    boolean learner = leader.getLearnersList().contains(to);
    if (!targetIsVoter && (timedOut || (sourceRemoved && !learner))) {
      if (!learner) {
        return true;
      }
      send(
          state,
          leader,
          request.setRemove(RemoveMember.newBuilder().setNode(to)).build(),
          nowNanos);
    } else if (hosts(reports, to, group) && !changing.contains(group)) {
      AddMember.Builder added =
          AddMember.newBuilder().setNode(to).setAddress(state.addresses().getOrDefault(to, ""));
      request.setReplace(ReplaceMember.newBuilder().setNode(from).setReplacement(added));
      send(state, leader, request.setTimeoutMillis(catchUpMillis(leader)).build(), nowNanos);
    }
    return false;
  }

  private static int catchUpMillis(ReplicaStatus leader) {
    return (int)
        Math.clamp(
            leader.getStateBytes() / CATCH_UP_BYTES_PER_MILLI,
            MIN_CATCH_UP_MILLIS,
            MAX_CATCH_UP_MILLIS);
  }

  /** Returns whether the node has opened a replica, as a destination does on seeing its move. */
  private static boolean hosts(NodeReports reports, int node, int group) {
    return reports.of(node).stream()
        .flatMap(status -> status.getReplicasList().stream())
        .anyMatch(replica -> replica.getGroup() == group);
  }

  private void send(
      ClusterState state, ReplicaStatus leader, ChangeMembersRequest request, long nowNanos) {
    int group = request.getGroup();
    Long lastNanos = lastRequestNanos.get(group);
    if (lastNanos != null && nowNanos - lastNanos < RETRY_NANOS) {
      return;
    }
    lastRequestNanos.put(group, nowNanos);
    changing.add(group);
    var _ =
        nodes
            .changeMembers(
                leader.getLeader(), state.addresses().getOrDefault(leader.getLeader(), ""), request)
            .whenComplete((last, _) -> {
              changing.remove(group);
              if (last != null && last.isPresent()) {
                LOG.info(
                    "event=replica-move group={} result=\"{}\"", group, last.get().getMessage());
              }
            });
  }
}
