package dev.flotilla.control.planner;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A group in a {@link Draft}. */
final class DraftGroup {
  final int id;
  final String name;
  final GroupSpec spec;

  /** Once all steps so far are done. */
  final List<DraftNode> voters = new ArrayList<>();

  final List<DraftNode> learners = new ArrayList<>();

  /** Once all steps so far are done; null = it has none. */
  @Nullable DraftNode leader;

  /** What the nodes that answer report of it, by node. */
  final SortedMap<Integer, ReplicaStatus> replicas = new TreeMap<>();

  /** The report of the leader in the highest term. */
  @Nullable ReplicaStatus report;

  /** Of its keys and values. */
  long bytes;

  /** Whether a step moves one of its replicas, be it running, starting or waiting. */
  boolean movesReplica;

  /** The same for its leadership. */
  boolean movesLeader;

  DraftGroup(GroupSpec spec) {
    this.id = spec.getId();
    this.name = spec.getName();
    this.spec = spec;
  }

  boolean has(DraftNode node) {
    return voters.contains(node) || learners.contains(node);
  }

  boolean isActive() {
    return spec.getState() == GroupState.GROUP_STATE_ACTIVE;
  }
}
