package dev.flotilla.control.planner;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Chooses the node for a replica that needs one. */
final class Targets {
  private final List<DraftNode> candidates;
  private final Brakes brakes;
  private final SiteRule sites;
  private final Crowding measure;

  Targets(Draft draft, Brakes brakes) {
    this.candidates =
        draft.nodes().stream()
            .filter(node -> Brakes.keepsLiveVoters(node) && node.takesReplicas())
            .filter(draft.sites::admits)
            .toList();
    this.brakes = brakes;
    this.sites = draft.sites;
    this.measure = draft.crowding;
  }

  /** For a step that nobody has ordered: it keeps every limit. */
  Optional<DraftNode> automatic(DraftGroup group, DraftNode from) {
    return best(
        group.voters,
        from,
        node -> isInSet(group, from, node) && brakes.capacity(node, group.bytes).isEmpty());
  }

  private static boolean isInSet(DraftGroup group, DraftNode from, DraftNode node) {
    return !group.learners.contains(node) && Brakes.staysInSet(from, node);
  }

  /** Why {@link #automatic} finds none. */
  String whyNone(DraftGroup group, DraftNode from) {
    String set = from.spec.getSet();
    return best(group.voters, from, node -> isInSet(group, from, node))
        .flatMap(node -> brakes.capacity(node, group.bytes))
        .map(why -> "no node has room: " + why)
        .or(() -> keptFromMajority(group.name, group.voters, from))
        .orElse(
            "no other node%s is free for %s; start one"
                .formatted(set.isEmpty() ? "" : " of the set " + set, group.name));
  }

  /** Says so if the only nodes that the group lacks would give their site a majority. */
  Optional<String> keptFromMajority(String group, List<DraftNode> voters, DraftNode from) {
    List<DraftNode> free = candidates.stream().filter(node -> !voters.contains(node)).toList();
    return free.isEmpty() || free.stream().anyMatch(node -> sites.allows(voters, from, node))
        ? Optional.empty()
        : Optional.of(
            "any other node would give its site a majority of %s; start one in %s"
                .formatted(
                    group, sites.admits(from) ? from.spec.getZone() : "a site that has fewer"));
  }

  /**
   * For an operator's order: it leaves the set or passes a limit if it must, but keeps the rule of
   * sites.
   *
   * @param from null for a new group
   */
  Optional<DraftNode> ordered(
      List<DraftNode> voters, List<DraftNode> learners, @Nullable DraftNode from, long bytes) {
    Predicate<DraftNode> possible =
        node ->
            !node.equals(from)
                && !learners.contains(node)
                && Brakes.diskMargin(node, bytes).isEmpty();
    Predicate<DraftNode> inSet =
        possible.and(node -> from == null || Brakes.staysInSet(from, node));
    return preferWithinLimits(voters, from, inSet, bytes)
        .or(() -> preferWithinLimits(voters, from, possible, bytes));
  }

  /** To survive the loss of a zone counts more than a limit does. */
  private Optional<DraftNode> preferWithinLimits(
      List<DraftNode> voters, @Nullable DraftNode from, Predicate<DraftNode> allowed, long bytes) {
    return best(voters, from, allowed)
        .map(any ->
            best(voters, from, allowed.and(node -> brakes.capacity(node, bytes).isEmpty()))
                .filter(
                    node -> measure.after(voters, from, node) == measure.after(voters, from, any))
                .orElse(any));
  }

  /**
   * In the zone and on the machine that suit the group best; then not degraded, with the fewest
   * replicas, and free to receive one. After the loss of a zone this runs for thousands of groups,
   * so only a node that is better than all before it is checked further.
   */
  private Optional<DraftNode> best(
      List<DraftNode> voters, @Nullable DraftNode from, Predicate<DraftNode> allowed) {
    DraftNode best = null;
    int leastCrowding = Integer.MAX_VALUE;
    for (DraftNode node : candidates) {
      boolean isEmptier = best != null && load(node) < load(best);
      if ((leastCrowding == 0 && !isEmptier) || voters.contains(node)) {
        continue;
      }
      int crowding = measure.after(voters, from, node);
      if ((crowding < leastCrowding || (crowding == leastCrowding && isEmptier))
          && sites.allows(voters, from, node)
          && allowed.test(node)) {
        best = node;
        leastCrowding = crowding;
      }
    }
    return Optional.ofNullable(best);
  }

  private static long load(DraftNode node) {
    return (node.health.isDegraded() ? Integer.MAX_VALUE : 0)
        + 2L * node.groups.size()
        + (node.receives == null ? 0 : 1);
  }
}
