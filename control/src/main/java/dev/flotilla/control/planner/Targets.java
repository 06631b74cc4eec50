package dev.flotilla.control.planner;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Chooses the node for a replica that needs one. */
final class Targets {
  private final Draft draft;
  private final Brakes brakes;

  Targets(Draft draft, Brakes brakes) {
    this.draft = draft;
    this.brakes = brakes;
  }

  /** For a step that nobody has ordered: it keeps every limit. */
  Optional<DraftNode> automatic(DraftGroup group, DraftNode from) {
    return candidates(group.voters, group.learners)
        .filter(node -> Brakes.staysInSet(from, node))
        .filter(node -> brakes.capacity(node, group.bytes).isEmpty())
        .min(best(group.voters, from));
  }

  /** Why {@link #automatic} finds none. */
  String whyNone(DraftGroup group, DraftNode from) {
    String set = from.spec.getSet();
    return candidates(group.voters, group.learners)
        .filter(node -> Brakes.staysInSet(from, node))
        .min(best(group.voters, from))
        .flatMap(node -> brakes.capacity(node, group.bytes))
        .map(why -> "no node has room: " + why)
        .orElse(
            "no other node%s is free for %s; start one"
                .formatted(set.isEmpty() ? "" : " of the set " + set, group.name));
  }

  /**
   * For an operator's order: it leaves the set or passes a limit if it must.
   *
   * @param from null for a new group
   */
  Optional<DraftNode> ordered(
      List<DraftNode> voters, List<DraftNode> learners, @Nullable DraftNode from, long bytes) {
    return candidates(voters, learners)
        .filter(node -> !node.equals(from) && Brakes.diskMargin(node, bytes).isEmpty())
        .min(
            Comparator.comparing((DraftNode node) -> from != null && !Brakes.staysInSet(from, node))
                .thenComparingInt(node -> Crowding.after(voters, from, node))
                .thenComparing(node -> brakes.capacity(node, bytes).isPresent())
                .thenComparing(best(voters, from)));
  }

  private Stream<DraftNode> candidates(List<DraftNode> voters, List<DraftNode> learners) {
    return draft.nodes().stream()
        .filter(node -> Brakes.keepsLiveVoters(node) && node.takesReplicas())
        .filter(node -> !voters.contains(node) && !learners.contains(node));
  }

  private static Comparator<DraftNode> best(List<DraftNode> voters, @Nullable DraftNode from) {
    return Comparator.comparingInt((DraftNode node) -> Crowding.after(voters, from, node))
        .thenComparing(node -> node.health.isDegraded())
        .thenComparingInt(node -> node.groups.size())
        .thenComparing(node -> node.receives != null)
        .thenComparingInt(node -> node.id);
  }
}
