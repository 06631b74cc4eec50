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

  /** The node's status. All fields are 0 or empty unless {@link #reachable} is true. */
  final NodeStatus status;

  final boolean reachable;

  /** A number that identifies the node's zone (failure domain), or 0 if the node has no zone. */
  final int zone;

  /** A number that is equal for nodes whose addresses have the same host. */
  final int machine;

  /** The site's position in the order of preference, from 0. Without sites, all nodes have 0. */
  final int siteRank;

  /** The groups that have a replica on the node after all steps planned so far. */
  final List<DraftGroup> groups = new ArrayList<>();

  /** The groups that the node leads after all steps planned so far. */
  final List<DraftGroup> ledGroups = new ArrayList<>();

  /** The number of replicas after the running and starting steps, ignoring waiting steps. */
  int replicaCount;

  /** The size of the replicas that steps move to the node, which disk checks count as used. */
  long incomingBytes;

  /** Whether a rolling restart is currently restarting the node. */
  boolean restarting;

  /** The group whose snapshot the node receives in a running or starting step, or null. */
  @Nullable DraftGroup incomingSnapshotGroup;

  DraftNode(
      NodeSpec spec,
      NodeHealth health,
      @Nullable NodeStatus status,
      int zone,
      int machine,
      int siteRank) {
    this.id = spec.getId();
    this.name = spec.getName();
    this.spec = spec;
    this.health = health;
    this.reachable = status != null && health.isAlive();
    this.status = status != null && reachable ? status : NodeStatus.getDefaultInstance();
    this.zone = zone;
    this.machine = machine;
    this.siteRank = siteRank;
  }

  /**
   * Returns whether the node is draining or removed. A removed node can still have replicas after a
   * disaster recovery with {@code flotilla recover}.
   */
  boolean isLeaving() {
    return spec.getState() != NodeState.NODE_STATE_ACTIVE;
  }

  /** Returns whether the node is active, not in maintenance, and has its registered incarnation. */
  boolean acceptsReplicas() {
    return !isLeaving()
        && !SafetyLimits.isInMaintenance(this)
        && spec.getIncarnation() != 0
        && (!reachable || status.getIncarnation() == spec.getIncarnation());
  }

  /** Returns whether balancing may assign more replicas or leaderships to the node. */
  boolean isBalancingTarget() {
    return reachable && acceptsReplicas() && !SafetyLimits.isUnhealthy(this);
  }
}
