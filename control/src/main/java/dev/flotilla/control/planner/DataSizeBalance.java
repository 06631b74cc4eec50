package dev.flotilla.control.planner;

import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.control.v1.Share;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Balances the groups' data size per unit of weight, by small changes to their numbers of points on
 * the consistent-hash ring, which are added to the {@link Draft}. Each {@code check} method returns
 * why a change must wait, or empty if it may start.
 */
final class DataSizeBalance {
  private static final double TOLERANCE = 0.2;
  private static final int STEP_PERCENT = 5;

  private final Draft draft;
  private final SafetyLimits limits;
  private final PlacementSettings settings;

  /** The groups on the ring. Only KV groups own slots; the others are etcd-style stores. */
  private final List<DraftGroup> ringGroups;

  private final long totalBytes;
  private final double bytesPerWeight;

  DataSizeBalance(Draft draft, SafetyLimits limits, PlacementSettings settings) {
    this.draft = draft;
    this.limits = limits;
    this.settings = settings;
    ringGroups =
        draft.groups.stream()
            .filter(group -> group.spec.getKind() == GroupKind.GROUP_KIND_KV)
            .filter(group -> group.spec.getWeight() > 0)
            .toList();
    totalBytes = ringGroups.stream().mapToLong(group -> group.bytes).sum();
    bytesPerWeight =
        (double) totalBytes / ringGroups.stream().mapToLong(group -> group.spec.getWeight()).sum();
  }

  /** Plans at most one step, as each changes all sizes. Returns the unbalanced groups' ids. */
  SortedSet<Integer> plan() {
    SortedSet<Integer> unbalanced = new TreeSet<>();
    if (!settings.balancesBytes() || ringGroups.stream().anyMatch(group -> !group.isActive())) {
      return unbalanced;
    }
    if (ringGroups.stream().anyMatch(group -> group.leaderStatus == null)) {
      // Some sizes are unknown, so repeat the previous result. An imbalance is corrected only after
      // it has lasted for some time, and omitting a group here would restart that wait.
      ringGroups.stream()
          .filter(group -> group.spec.getUnevenSinceMillis() != 0)
          .forEach(group -> unbalanced.add(group.id));
      return unbalanced;
    }
    List<DraftGroup> candidates =
        ringGroups.stream()
            .filter(group -> Math.abs(excess(group)) > TOLERANCE * fairBytes(group))
            .filter(group -> Math.abs(excess(group)) >= settings.minUnevenBytes())
            .filter(group -> nextPoints(group) != points(group) && !undoesLastChange(group))
            .toList();
    candidates.forEach(group -> unbalanced.add(group.id));
    candidates.stream()
        .min(
            Comparator.comparing(
                    (DraftGroup group) -> limits.checkImbalancePersists(group).isPresent())
                .thenComparingDouble(group -> -Math.abs(excess(group)) / fairBytes(group)))
        .ifPresent(this::add);
    return unbalanced;
  }

  private double fairBytes(DraftGroup group) {
    return bytesPerWeight * group.spec.getWeight();
  }

  private double excess(DraftGroup group) {
    return group.bytes - fairBytes(group);
  }

  /** Returns the group's current points, from its {@link Share} if it has been adjusted. */
  private static int points(DraftGroup group) {
    return group.spec.hasShare() ? group.spec.getShare().getPoints() : defaultPoints(group);
  }

  private static int defaultPoints(DraftGroup group) {
    return Ring.VIRTUAL_NODES_PER_WEIGHT * group.spec.getWeight();
  }

  /**
   * Returns the group's points after one step. The result stays within a factor of two of the
   * default, because no number of points can split a single large slot.
   */
  private int nextPoints(DraftGroup group) {
    int step = points(group) * STEP_PERCENT / 100;
    return Math.clamp(
        points(group) + (long) (excess(group) < 0 ? step : -step),
        defaultPoints(group) / 2,
        defaultPoints(group) * 2);
  }

  /**
   * Returns whether a step would reverse the previous one although the total data size has barely
   * changed. A large slot would otherwise move back and forth forever.
   */
  private boolean undoesLastChange(DraftGroup group) {
    Share last = group.spec.getShare();
    return group.spec.hasShare()
        && last.getGrew() != (excess(group) < 0)
        && Math.abs(totalBytes - last.getTotalBytes()) <= TOLERANCE * last.getTotalBytes();
  }

  private void add(DraftGroup group) {
    String reason =
        "%s holds %s %% %s bytes per weight than the mean"
            .formatted(
                group.name,
                Math.round(100 * Math.abs(excess(group)) / fairBytes(group)),
                excess(group) < 0 ? "fewer" : "more");
    // The step is not urgent. Migrating slots adds writes, so the step also waits while an
    // unhealthy node may be slowing commits.
    Optional<String> blockReason =
        limits
            .checkNonUrgentStepsAllowed()
            .or(() -> limits.checkImbalancePersists(group))
            .or(limits::checkNoUrgentMoves)
            .or(limits::checkCommitLatency)
            .or(() -> checkDisks(group))
            .or(this::checkNoSlotsMoving);
    draft.steps.add(
        PlanStep.of(
            PlacementRule.SHARE, group.id, points(group), nextPoints(group), reason, blockReason));
  }

  /**
   * Checks that the nodes that would receive data keep a minimum of free bytes (the margin), and
   * stay within a maximum percentage of disk usage (the limit). A growing group receives from all
   * others, and a shrinking group sends to all others.
   */
  private Optional<String> checkDisks(DraftGroup changed) {
    boolean grows = excess(changed) < 0;
    long moved = Math.max(changed.bytes, Math.round(fairBytes(changed))) * STEP_PERCENT / 100;
    long bytes = grows ? moved : moved / (ringGroups.size() - 1);
    return ringGroups.stream()
        .filter(group -> group.equals(changed) == grows)
        .flatMap(group -> group.voters.stream())
        .flatMap(node ->
            SafetyLimits.checkDiskMargin(node, bytes)
                .or(() -> limits.checkDiskLimit(node, bytes))
                .stream())
        .findFirst();
  }

  /** Blocks the step while slots migrate. This runs last, because computing the ring is slow. */
  private Optional<String> checkNoSlotsMoving() {
    ClusterState state = draft.state;
    return state.slotMoves().isEmpty()
            && state.desiredSlots().owners().equals(state.slots().owners())
        ? Optional.empty()
        : Optional.of("slots are moving already");
  }
}
