package dev.flotilla.control.planner;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.HealthView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Selects nodes for new replicas for administrative commands, by the planner's rules. */
public final class NodeSelector {
  /** The disk space that must remain free after a replica is placed. */
  public static final long DISK_MARGIN_BYTES = SafetyLimits.DISK_MARGIN_BYTES;

  /** A model of the cluster that includes the replicas selected so far. */
  private final Draft draft;

  private final DestinationSelector targets;

  public NodeSelector(ClusterState state, NodeReports reports) {
    draft = new Draft(state, reports, HealthView.fromPoll(state, reports));
    targets =
        new DestinationSelector(
            draft, new SafetyLimits(draft, PlacementSettings.of(state.placement()), 0));
  }

  public static boolean hasDiskSpace(NodeStatus node, long bytes) {
    return !node.getDiskFull() && node.getDiskUsableBytes() - bytes >= DISK_MARGIN_BYTES;
  }

  /** Returns the ids of the nodes, in the listed sites if any, that can accept a replica now. */
  public List<Integer> available() {
    return draft.nodes().stream()
        .filter(
            node -> node.reachable && node.acceptsReplicas() && draft.sites.isInAllowedSite(node))
        .map(node -> node.id)
        .toList();
  }

  /**
   * Selects the best node for an additional replica of a group with replicas on {@code others}, and
   * counts that replica in later selections. The caller must check the complete group with {@link
   * SiteRule}.
   */
  public Optional<NodeSpec> selectNext(Collection<Integer> others, long bytes) {
    return selectReplacement(0, others, bytes);
  }

  /**
   * Selects the best node for a replica that leaves the node {@code from} (0 for an additional
   * replica), without giving any site a majority. The replica is counted in later selections.
   */
  public Optional<NodeSpec> selectReplacement(int from, Collection<Integer> others, long bytes) {
    // The empty list means that the group has no learners.
    Optional<DraftNode> best =
        targets.selectForOperatorRequest(
            members(from, others), List.of(), node(from).orElse(null), bytes);
    best.ifPresent(node -> {
      // A placeholder group raises the node's replica count.
      node.groups.add(new DraftGroup(GroupSpec.getDefaultInstance()));
      node.incomingBytes += bytes;
    });
    return best.map(node -> node.spec);
  }

  /** Explains why {@link #selectReplacement} finds no node, if the site rule is the reason. */
  public Optional<String> explainSiteConflict(String group, int from, Collection<Integer> others) {
    return node(from)
        .flatMap(node -> targets.explainSiteConflict(group, members(from, others), node));
  }

  private List<DraftNode> members(int from, Collection<Integer> others) {
    return draft.nodes().stream()
        .filter(node -> node.id == from || others.contains(node.id))
        .toList();
  }

  private Optional<DraftNode> node(int id) {
    return draft.nodes().stream().filter(node -> node.id == id).findFirst();
  }
}
