package dev.flotilla.control.planner;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Balances the number of replicas per node, by adding moves to a {@link Draft} (a model of the
 * cluster in which planned steps count as done). Each move goes from the fullest node that can give
 * up a replica to the emptiest node that can accept it, so a replica rarely moves twice.
 */
final class ReplicaBalance {
  private final Draft draft;
  private final Brakes brakes;
  private final List<DraftNode> targets;

  ReplicaBalance(Draft draft, Brakes brakes) {
    this.draft = draft;
    this.brakes = brakes;
    this.targets =
        new ArrayList<>(
            draft.nodes().stream().filter(DraftNode::isFit).filter(draft.sites::admits).toList());
  }

  void plan() {
    List<DraftNode> sources = new ArrayList<>(draft.nodes());
    sources.removeIf(node -> !node.answers || !node.takesReplicas());
    Comparator<DraftNode> emptiest =
        Comparator.comparingInt((DraftNode node) -> node.groups.size())
            .thenComparing(node -> node.receives != null)
            .thenComparingInt(node -> node.id);
    Comparator<DraftNode> fullestLast =
        Comparator.comparingInt((DraftNode node) -> node.groups.size())
            .thenComparingInt(node -> -node.id);
    int limit = draft.steps.size() + Draft.HORIZON;
    boolean moved = true;
    while (moved && draft.steps.size() < limit) {
      sources.sort(fullestLast);
      targets.sort(emptiest);
      moved = false;
      while (!moved && !sources.isEmpty() && draft.steps.size() < limit) {
        moved = giveOne(sources.getLast());
        if (!moved) {
          sources.removeLast();
        }
      }
    }
  }

  /** Plans the move of one replica off the node, and returns whether that was possible. */
  private boolean giveOne(DraftNode from) {
    @Nullable DraftNode full = null;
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
        if (brakes.capacity(to, group.bytes).isEmpty()) {
          fitting.add(group);
        } else if (full == null) {
          full = to;
          tooLarge = group;
        }
      }
      if (!fitting.isEmpty()) {
        move(cheapest(fitting, from), from, to);
        return true;
      }
    }
    if (full != null && tooLarge != null) {
      String why = brakes.capacity(full, tooLarge.bytes).orElseThrow();
      draft.addBlocked(PlacementRule.REPLICAS, tooLarge, from, reason(from, full), why);
    }
    return false;
  }

  private boolean mayMove(DraftGroup group, DraftNode from, DraftNode to) {
    return group.isActive()
        && !group.spec.getPinned()
        && !group.has(to)
        && group.voters.contains(from)
        && Brakes.staysInSet(from, to)
        && draft.crowding.after(group.voters, from, to) <= draft.crowding.of(group.voters)
        && draft.sites.allows(group.voters, from, to);
  }

  /**
   * Returns the cheapest group to move, preferring one that can move now, then one that needs no
   * new leader, and then the smallest.
   */
  private DraftGroup cheapest(List<DraftGroup> groups, DraftNode from) {
    List<DraftGroup> free =
        groups.stream().filter(group -> VoterRules.optionalMove(brakes, group).isEmpty()).toList();
    return (free.isEmpty() ? groups : free)
        .stream()
            .min(
                Comparator.comparing((DraftGroup group) -> from.equals(group.leader))
                    .thenComparingLong(group -> group.bytes)
                    .thenComparingInt(group -> group.id))
            .orElseThrow();
  }

  private void move(DraftGroup group, DraftNode from, DraftNode to) {
    Optional<String> brake =
        brakes
            .optional()
            .or(brakes::urgentFirst)
            .or(() -> VoterRules.optionalMove(brakes, group))
            .or(() -> brakes.uptime(to))
            .or(() -> Brakes.oneSnapshotPerNode(to))
            .or(brakes::moveLimit)
            .or(() -> Brakes.spreadShrinks(from, to));
    draft.add(PlacementRule.REPLICAS, group, from, to, reason(from, to), brake);
  }

  private static String reason(DraftNode from, DraftNode to) {
    return "%s has %s replicas and %s has %s"
        .formatted(from.name, from.groups.size(), to.name, to.groups.size());
  }
}
