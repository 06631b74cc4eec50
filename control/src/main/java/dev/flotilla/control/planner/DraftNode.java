package dev.flotilla.control.planner;

import dev.flotilla.control.health.NodeHealth;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node in a {@link Draft}, the model of the cluster from which placement steps (replica moves and
 * leadership transfers) are planned. A step is already running, starts with this plan, or waits for
 * a safety check to pass.
 */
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

  /**
   * The position of the node's site (a zone that is a data centre) in the order of preference,
   * starting at 0. All nodes have rank 0 if no sites are configured.
   */
  final int siteRank;

  /** The groups that have a replica on the node after all steps planned so far. */
  final List<DraftGroup> groups = new ArrayList<>();

  /** The groups that the node leads after all steps planned so far. */
  final List<DraftGroup> ledGroups = new ArrayList<>();

  /** The number of replicas after the running and starting steps, ignoring waiting steps. */
  int replicaCount;

  /**
   * The total size of the replicas that steps move to the node, which disk checks count as already
   * used.
   */
  long incomingBytes;

  /** Whether a rolling restart is currently restarting the node. */
  boolean restarting;

  /**
   * The group whose snapshot the node receives in a running or starting step, or null if there is
   * none.
   */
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

  /**
   * Returns whether the node is active, is not in maintenance, and still has the incarnation (the
   * random id of its data directory) that it registered.
   */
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
