package dev.flotilla.control.planner;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A Raft group in a {@link Draft}. */
final class DraftGroup {
  final int id;
  final String name;

  /** The group's desired state, as stored in the cluster's metadata. */
  final GroupSpec spec;

  /** The voters after all steps planned so far. */
  final List<DraftNode> voters = new ArrayList<>();

  final List<DraftNode> learners = new ArrayList<>();

  /** The leader after all steps planned so far, or null if there is none. */
  @Nullable DraftNode leader;

  /** The status of the replicas on reachable nodes, by node id. */
  final SortedMap<Integer, ReplicaStatus> replicas = new TreeMap<>();

  /** The status of the leader with the highest term, or null if no leader responded. */
  @Nullable ReplicaStatus leaderStatus;

  /** The total size of the group's keys and values. */
  long bytes;

  /** Whether a running, starting or waiting step moves one of the group's replicas. */
  boolean movesReplica;

  /** Whether a running, starting or waiting step transfers the group's leadership. */
  boolean movesLeader;

  DraftGroup(GroupSpec spec) {
    this.id = spec.getId();
    this.name = spec.getName();
    this.spec = spec;
  }

  boolean hasMember(DraftNode node) {
    return voters.contains(node) || learners.contains(node);
  }

  /** Returns whether the group is neither being bootstrapped nor being removed. */
  boolean isActive() {
    return spec.getState() == GroupState.GROUP_STATE_ACTIVE;
  }
}
