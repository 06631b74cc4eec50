package dev.flotilla.control.planner;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects the destination node for a new or moving replica in a {@link Draft}. The selection
 * considers failure domains, capacity limits, node sets (configured pools within which replicas
 * move), and the {@link SiteRule}.
 */
final class DestinationSelector {
  private final List<DraftNode> candidates;
  private final SafetyLimits limits;
  private final SiteRule sites;

  private final ColocationPenalty colocationPenalty;

  DestinationSelector(Draft draft, SafetyLimits limits) {
    this.candidates =
        draft.nodes().stream()
            .filter(node -> SafetyLimits.isReachableTarget(node) && node.acceptsReplicas())
            // If the configuration lists sites, only those are allowed.
            .filter(draft.sites::isInAllowedSite)
            .toList();
    this.limits = limits;
    this.sites = draft.sites;
    this.colocationPenalty = draft.colocationPenalty;
  }

  /** Selects the destination of an automatic move, which must respect every limit. */
  Optional<DraftNode> selectForAutomaticMove(DraftGroup group, DraftNode from) {
    return best(
        group.voters,
        from,
        node -> isInSet(group, from, node) && limits.checkCapacity(node, group.bytes).isEmpty());
  }

  private static boolean isInSet(DraftGroup group, DraftNode from, DraftNode node) {
    return !group.learners.contains(node) && SafetyLimits.inSameNodePool(from, node);
  }

  /** Explains why {@link #selectForAutomaticMove} finds no node. */
  String explainNoDestination(DraftGroup group, DraftNode from) {
    String set = from.spec.getSet();
    return best(group.voters, from, node -> isInSet(group, from, node))
        .flatMap(node -> limits.checkCapacity(node, group.bytes))
        .map(why -> "no node has room: " + why)
        .or(() -> explainSiteConflict(group.name, group.voters, from))
        .orElse(
            "no other node%s is free for %s; start one"
                .formatted(set.isEmpty() ? "" : " of the set " + set, group.name));
  }

  /** Returns an explanation if every candidate outside the group would give its site a majority. */
  Optional<String> explainSiteConflict(String group, List<DraftNode> voters, DraftNode from) {
    List<DraftNode> free = candidates.stream().filter(node -> !voters.contains(node)).toList();
    return free.isEmpty() || free.stream().anyMatch(node -> sites.allows(voters, from, node))
        ? Optional.empty()
        : Optional.of(
            "any other node would give its site a majority of %s; start one in %s"
                .formatted(
                    group,
                    sites.isInAllowedSite(from) ? from.spec.getZone() : "a site that has fewer"));
  }

  /**
   * Selects the destination for a change that an operator requested. The node may be outside the
   * node set or over a capacity limit, but the site rule applies. A new group has no {@code from}.
   */
  Optional<DraftNode> selectForOperatorRequest(
      List<DraftNode> voters, List<DraftNode> learners, @Nullable DraftNode from, long bytes) {
    Predicate<DraftNode> possible =
        node ->
            !node.equals(from)
                && !learners.contains(node)
                && SafetyLimits.checkDiskMargin(node, bytes).isEmpty();
    Predicate<DraftNode> inSet =
        possible.and(node -> from == null || SafetyLimits.inSameNodePool(from, node));
    return preferWithinLimits(voters, from, inSet, bytes)
        .or(() -> preferWithinLimits(voters, from, possible, bytes));
  }

  /**
   * Prefers a node within the capacity limits, unless it would spread the voters worse. Surviving
   * the loss of a zone matters more than a limit.
   */
  private Optional<DraftNode> preferWithinLimits(
      List<DraftNode> voters, @Nullable DraftNode from, Predicate<DraftNode> allowed, long bytes) {
    return best(voters, from, allowed)
        .map(any ->
            best(voters, from, allowed.and(node -> limits.checkCapacity(node, bytes).isEmpty()))
                .filter(node ->
                    colocationPenalty.afterMove(voters, from, node)
                        == colocationPenalty.afterMove(voters, from, any))
                .orElse(any));
  }

  /**
   * Returns the node that best spreads the group over zones and machines. Ties go to a node that is
   * not degraded (marked as performing poorly), has the fewest replicas, and is not receiving one,
   * in that order. After the loss of a zone this method runs for thousands of groups, so the
   * remaining checks run only for a node that beats the best so far.
   */
  private Optional<DraftNode> best(
      List<DraftNode> voters, @Nullable DraftNode from, Predicate<DraftNode> allowed) {
    DraftNode best = null;
    int lowestPenalty = Integer.MAX_VALUE;
    for (DraftNode node : candidates) {
      boolean isEmptier = best != null && load(node) < load(best);
      if ((lowestPenalty == 0 && !isEmptier) || voters.contains(node)) {
        continue;
      }
      int penalty = colocationPenalty.afterMove(voters, from, node);
      if ((penalty < lowestPenalty || (penalty == lowestPenalty && isEmptier))
          && sites.allows(voters, from, node)
          && allowed.test(node)) {
        best = node;
        lowestPenalty = penalty;
      }
    }
    return Optional.ofNullable(best);
  }

  private static long load(DraftNode node) {
    return (node.health.isDegraded() ? Integer.MAX_VALUE : 0)
        + 2L * node.groups.size()
        + (node.incomingSnapshotGroup == null ? 0 : 1);
  }
}
