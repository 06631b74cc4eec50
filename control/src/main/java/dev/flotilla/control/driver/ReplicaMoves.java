package dev.flotilla.control.driver;

import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.RemoveMember;
import dev.flotilla.proto.admin.v1.ReplaceMember;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the moves of replicas that {@code meta} records, by changes of members. */
final class ReplicaMoves {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMoves.class);

  /** A move whose target stays silent this long is given up, so that another can be chosen. */
  static final long SILENT_TARGET_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Enough for a large group's snapshot at the default rate. */
  private static final int CATCH_UP_MILLIS = (int) TimeUnit.MINUTES.toMillis(55);

  private final NodeCalls nodes;

  /** Groups with a call in flight. */
  private final SortedSet<Integer> changing = new TreeSet<>();

  /** By group. */
  private final SortedMap<Integer, Long> targetSilentSince = new TreeMap<>();

  ReplicaMoves(NodeCalls nodes) {
    this.nodes = nodes;
  }

  static boolean hasWork(ClusterState state) {
    return state.specs().values().stream().anyMatch(GroupSpec::hasReplicaMove);
  }

  /** Asks leaders for the changes that are missing, and returns the records of ended moves. */
  List<StateChange> advance(ClusterState state, NodeReports reports, long nowNanos) {
    List<StateChange> ended = new ArrayList<>();
    for (GroupSpec spec : state.specs().values()) {
      if (!spec.hasReplicaMove()) {
        targetSilentSince.remove(spec.getId());
      } else if (advance(state, reports, spec, nowNanos)) {
        ended.add(
            new StateChange(state)
                .requireUnchanged(StateKeys.GROUPS + spec.getId())
                .put(spec.toBuilder().clearReplicaMove().build()));
      }
    }
    return ended;
  }

  /** Returns whether the move has ended, done or given up. */
  private boolean advance(ClusterState state, NodeReports reports, GroupSpec spec, long nowNanos) {
    int group = spec.getId();
    int from = spec.getReplicaMove().getFrom();
    int to = spec.getReplicaMove().getTo();
    List<Member> recorded = state.members(group);
    if (recorded.stream().noneMatch(member -> member.getNode() == from)
        && recorded.stream().anyMatch(member -> member.getNode() == to && member.getVoter())) {
      return true;
    }
    ReplicaStatus leader = reports.leaderOf(group).orElse(null);
    if (leader == null || !leader.getMembershipSettled()) {
      return false;
    }
    boolean arrived = leader.getVotersList().contains(to);
    boolean left =
        !leader.getVotersList().contains(from) && !leader.getLearnersList().contains(from);
    if (arrived && left) {
      return false; // the group's leader records it
    }
    ChangeMembersRequest.Builder request = ChangeMembersRequest.newBuilder().setGroup(group);
    if (reports.answers(to)) {
      targetSilentSince.remove(group);
    }
    boolean silent =
        !reports.answers(to)
            && nowNanos - targetSilentSince.computeIfAbsent(group, _ -> nowNanos)
                >= SILENT_TARGET_NANOS;
    boolean learner = leader.getLearnersList().contains(to);
    if (!arrived && (silent || (left && !learner))) {
      if (!learner) {
        return true;
      }
      send(state, leader, request.setRemove(RemoveMember.newBuilder().setNode(to)).build());
    } else if (hosts(reports, to, group) && !changing.contains(group)) {
      AddMember.Builder added =
          AddMember.newBuilder().setNode(to).setAddress(state.addresses().getOrDefault(to, ""));
      request.setReplace(ReplaceMember.newBuilder().setNode(from).setReplacement(added));
      send(state, leader, request.setTimeoutMillis(CATCH_UP_MILLIS).build());
    }
    return false;
  }

  private static boolean hosts(NodeReports reports, int node, int group) {
    return reports.of(node).stream()
        .flatMap(status -> status.getReplicasList().stream())
        .anyMatch(replica -> replica.getGroup() == group);
  }

  private void send(ClusterState state, ReplicaStatus leader, ChangeMembersRequest request) {
    int group = request.getGroup();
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
