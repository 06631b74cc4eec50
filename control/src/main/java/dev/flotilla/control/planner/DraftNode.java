package dev.flotilla.control.planner;

import dev.flotilla.control.health.NodeHealth;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A node in a {@link Draft}. */
final class DraftNode {
  final int id;
  final String name;
  final NodeSpec spec;
  final NodeHealth health;

  /** All fields are 0 or empty unless it {@link #answers}. */
  final NodeStatus status;

  final boolean answers;

  /** Equal numbers are one zone, and 0 is a node that names none. */
  final int zone;

  final int machine;

  /** Of its site in the order of preference, from 0. Without sites it is 0 for all nodes. */
  final int rank;

  /** Those that it has a replica of, once all steps so far are done. */
  final List<DraftGroup> groups = new ArrayList<>();

  /** Those that it leads, once all steps so far are done. */
  final List<DraftGroup> led = new ArrayList<>();

  /** Its replicas once the steps that run or start are done, without those that wait. */
  int replicas;

  long arrivingBytes;

  /** Whether a rolling restart has taken it. */
  boolean restarts;

  /** The group of which it receives a snapshot, by a step that runs or starts. */
  @Nullable DraftGroup receives;

  DraftNode(
      NodeSpec spec,
      NodeHealth health,
      @Nullable NodeStatus status,
      int zone,
      int machine,
      int rank) {
    this.id = spec.getId();
    this.name = spec.getName();
    this.spec = spec;
    this.health = health;
    this.answers = status != null && health.isAlive();
    this.status = status != null && answers ? status : NodeStatus.getDefaultInstance();
    this.zone = zone;
    this.machine = machine;
    this.rank = rank;
  }

  /** A removed node still has replicas after {@code flotilla recover}. */
  boolean isLeaving() {
    return spec.getState() != NodeState.NODE_STATE_ACTIVE;
  }

  /** Whether it stays, is not in maintenance, and runs on the disk that it has registered. */
  boolean takesReplicas() {
    return !isLeaving()
        && !Brakes.isInMaintenance(this)
        && spec.getIncarnation() != 0
        && (!answers || status.getIncarnation() == spec.getIncarnation());
  }

  /** Whether balancing may give it more. */
  boolean isFit() {
    return answers && takesReplicas() && !Brakes.isSick(this);
  }
}
