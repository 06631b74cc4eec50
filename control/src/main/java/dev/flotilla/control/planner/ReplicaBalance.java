package dev.flotilla.control.planner;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Balances the number of replicas per node, by adding moves to a {@link Draft}. Each move goes from
 * the fullest node that can give up a replica to the emptiest node that can accept it, so a replica
 * rarely moves twice.
 */
final class ReplicaBalance {
  private final Draft draft;
  private final SafetyLimits limits;

  /** The healthy nodes that accept replicas, within the configured sites if there are any. */
  private final List<DraftNode> targets;

  ReplicaBalance(Draft draft, SafetyLimits limits) {
    this.draft = draft;
    this.limits = limits;
    this.targets =
        new ArrayList<>(
            draft.nodes().stream()
                .filter(DraftNode::isBalancingTarget)
                .filter(draft.sites::isInAllowedSite)
                .toList());
  }

  void plan() {
    List<DraftNode> sources = new ArrayList<>(draft.nodes());
    sources.removeIf(node -> !node.reachable || !node.acceptsReplicas());
    Comparator<DraftNode> emptiest =
        Comparator.comparingInt((DraftNode node) -> node.groups.size())
            .thenComparing(node -> node.incomingSnapshotGroup != null)
            .thenComparingInt(node -> node.id);
    Comparator<DraftNode> fullestLast =
        Comparator.comparingInt((DraftNode node) -> node.groups.size())
            .thenComparingInt(node -> -node.id);
    int limit = draft.steps.size() + Draft.MAX_STEPS_PER_RULE;
    boolean moved = true;
    while (moved && draft.steps.size() < limit) {
      sources.sort(fullestLast);
      targets.sort(emptiest);
      moved = false;
      while (!moved && !sources.isEmpty() && draft.steps.size() < limit) {
        moved = moveOneReplica(sources.getLast());
        if (!moved) {
          sources.removeLast();
        }
      }
    }
  }

  /** Plans the move of one replica off the node, and returns whether that was possible. */
  private boolean moveOneReplica(DraftNode from) {
    @Nullable DraftNode fullNode = null;
    @Nullable DraftGroup tooLarge = null;
    for (DraftNode to : targets) {
      if (from.groups.size() - to.groups.size() < 2) {
        break;
      }
      List<DraftGroup> fitting = new ArrayList<>();
      for (DraftGroup group : from.groups) {
        if (!mayMove(group, from, to)) {
          continue;
        }
        if (limits.checkCapacity(to, group.bytes).isEmpty()) {
          fitting.add(group);
        } else if (fullNode == null) {
          fullNode = to;
          tooLarge = group;
        }
      }
      if (!fitting.isEmpty()) {
        move(cheapest(fitting, from), from, to);
        return true;
      }
    }
    if (fullNode != null && tooLarge != null) {
      String why = limits.checkCapacity(fullNode, tooLarge.bytes).orElseThrow();
      draft.addBlocked(PlacementRule.REPLICAS, tooLarge, from, reason(from, fullNode), why);
    }
    return false;
  }

  /**
   * Returns whether the move is allowed. The group must be active and not pinned, and both nodes in
   * the same pool. The move must neither concentrate the voters nor give one site a majority.
   */
  private boolean mayMove(DraftGroup group, DraftNode from, DraftNode to) {
    return group.isActive()
        && !group.spec.getPinned()
        && !group.hasMember(to)
        && group.voters.contains(from)
        && SafetyLimits.inSameNodePool(from, to)
        && draft.colocationPenalty.afterMove(group.voters, from, to)
            <= draft.colocationPenalty.of(group.voters)
        && draft.sites.allows(group.voters, from, to);
  }

  /**
   * Returns the cheapest group to move, preferring one that can move now, then one that needs no
   * new leader, and then the smallest.
   */
  private DraftGroup cheapest(List<DraftGroup> groups, DraftNode from) {
    List<DraftGroup> movable =
        groups.stream()
            .filter(group -> VoterRules.checkNonUrgentMove(limits, group).isEmpty())
            .toList();
    return (movable.isEmpty() ? groups : movable)
        .stream()
            .min(
                Comparator.comparing((DraftGroup group) -> from.equals(group.leader))
                    .thenComparingLong(group -> group.bytes)
                    .thenComparingInt(group -> group.id))
            .orElseThrow();
  }

  /**
   * Plans the move, which waits for urgent moves. The draft's replica counts include planned moves
   * that have not started, so the move also waits if it would not improve the balance without them.
   */
  private void move(DraftGroup group, DraftNode from, DraftNode to) {
    Optional<String> blockReason =
        limits
            .checkNonUrgentStepsAllowed()
            .or(limits::checkNoUrgentMoves)
            .or(() -> VoterRules.checkNonUrgentMove(limits, group))
            .or(() -> limits.checkUptime(to))
            .or(() -> SafetyLimits.checkNoIncomingSnapshot(to))
            .or(limits::checkMoveLimit)
            .or(() -> SafetyLimits.checkImprovesBalance(from, to));
    draft.add(PlacementRule.REPLICAS, group, from, to, reason(from, to), blockReason);
  }

  private static String reason(DraftNode from, DraftNode to) {
    return "%s has %s replicas and %s has %s"
        .formatted(from.name, from.groups.size(), to.name, to.groups.size());
  }
}
