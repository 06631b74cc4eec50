package dev.flotilla.control.planner;

import dev.flotilla.proto.control.v1.GroupState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Plans the replica moves that repair (replace replicas on dead nodes), drain (empty nodes that are
 * being removed) and spread (separate voters that share a zone or machine). Moves are added to a
 * {@link Draft}, a model of the cluster in which planned steps count as done.
 */
final class VoterRules {
  private final Draft draft;
  private final Brakes brakes;
  private final Targets targets;
  private final PlacementSettings settings;

  VoterRules(Draft draft, Brakes brakes, PlacementSettings settings) {
    this.draft = draft;
    this.brakes = brakes;
    this.targets = new Targets(draft, brakes);
    this.settings = settings;
  }

  private static List<DraftNode> members(DraftGroup group, Predicate<DraftNode> which) {
    if (group.spec.getState() == GroupState.GROUP_STATE_FOUNDING) {
      return List.of();
    }
    // Skip the destination of a running move. If that node fails, the move times out and removes
    // it.
    return Stream.concat(group.voters.stream(), group.learners.stream())
        .filter(which)
        .filter(node -> node.id != group.spec.getReplicaMove().getTo())
        .sorted(Comparator.comparing(node -> node.answers))
        .toList();
  }

  /**
   * Runs the checks that apply to every replica move. Returns why the move must wait, or empty if
   * it may start.
   */
  static Optional<String> anyMove(DraftGroup group, DraftNode to) {
    return Brakes.oneChangePerGroup(group)
        .or(() -> Brakes.settled(group))
        .or(() -> Brakes.oneSnapshotPerNode(to));
  }

  /** Runs the stricter group checks for a move that only optimizes the placement. */
  static Optional<String> optionalMove(Brakes brakes, DraftGroup group) {
    return Brakes.oneChangePerGroup(group)
        .or(() -> Brakes.undisturbed(group))
        .or(() -> brakes.membersCooldown(group));
  }

  void repair() {
    for (DraftGroup group : draft.groups) {
      for (DraftNode node : members(group, each -> !each.answers && !each.isLeaving())) {
        repair(group, node);
      }
    }
  }

  private void repair(DraftGroup group, DraftNode node) {
    String reason = node.name + (node.health.isDead() ? " is dead" : " does not answer");
    Optional<String> blocked =
        maintenance(node)
            .or(() -> notDeadYet(node))
            .or(brakes::automatic)
            .or(() -> Brakes.settled(group))
            .or(() -> surplusLearner(group, node));
    Optional<DraftNode> target =
        blocked.isPresent() ? Optional.empty() : targets.automatic(group, node);
    if (target.isPresent()) {
      draft.add(
          PlacementRule.REPAIR, group, node, target.get(), reason, anyMove(group, target.get()));
    } else {
      String why = blocked.orElseGet(() -> targets.whyNone(group, node));
      draft.addBlocked(PlacementRule.REPAIR, group, node, reason, why);
    }
  }

  private static Optional<String> maintenance(DraftNode node) {
    String why =
        node.restarts ? "%s is being restarted" : "%1$s is paused; run flotilla nodes resume %1$s";
    return Brakes.isInMaintenance(node) ? Optional.of(why.formatted(node.name)) : Optional.empty();
  }

  private Optional<String> notDeadYet(DraftNode node) {
    if (node.health.isDead()) {
      return Optional.empty();
    }
    long silentSince = node.health.mark().getSilentSinceMillis();
    long leftMillis =
        settings.deadAfter().toMillis() - (silentSince == 0 ? 0 : brakes.since(silentSince));
    return Optional.of(
        leftMillis > 0
            ? "it may come back; %s to go (dead-after)".formatted(Brakes.words(leftMillis))
            : "it is not known to be dead: others hear it, or the leader of meta is new");
  }

  /**
   * Blocks the replacement of a dead learner if the group has an odd number of voters, because a
   * replacement always becomes a voter. Replacing is right for a former voter that became a learner
   * by losing its disk, and whose node then died.
   */
  private static Optional<String> surplusLearner(DraftGroup group, DraftNode node) {
    return group.learners.contains(node) && group.voters.size() % 2 == 1
        ? Optional.of(
            "it is only a learner; run flotilla members remove %s %s"
                .formatted(group.name, node.name))
        : Optional.empty();
  }

  void drain() {
    for (DraftGroup group : draft.groups) {
      for (DraftNode node : members(group, DraftNode::isLeaving)) {
        String reason = node.name + " is being removed";
        Optional<String> unsettled = Brakes.settled(group);
        Optional<DraftNode> target =
            unsettled.isPresent()
                ? Optional.empty()
                : targets.ordered(group.voters, group.learners, node, group.bytes);
        if (target.isPresent()) {
          draft.add(
              PlacementRule.DRAIN, group, node, target.get(), reason, anyMove(group, target.get()));
        } else {
          String none =
              "no other node answers, has disk space and is not in %s yet; start one"
                  .formatted(group.name);
          String why =
              unsettled
                  .or(() -> targets.keptFromMajority(group.name, group.voters, node))
                  .orElse(none);
          draft.addBlocked(PlacementRule.DRAIN, group, node, reason, why);
        }
      }
    }
  }

  void spread() {
    List<DraftNode> usable =
        draft.nodes().stream().filter(DraftNode::isFit).filter(draft.sites::admits).toList();
    // Each node without a zone counts as a separate zone.
    int zones = (int) usable.stream().map(n -> n.zone == 0 ? -n.id : n.zone).distinct().count();
    int machines = (int) usable.stream().map(node -> node.machine).distinct().count();
    int limit = draft.steps.size() + Draft.HORIZON;
    for (DraftGroup group : draft.groups) {
      if (draft.steps.size() < limit
          && group.isActive()
          && !group.movesReplica
          && isCrowded(group, zones, machines)) {
        spread(group, usable);
      }
    }
  }

  private boolean isCrowded(DraftGroup group, int zones, int machines) {
    return draft.crowding.of(group.voters)
        > draft.crowding.least(group.voters.size(), zones, machines);
  }

  private record Swap(DraftNode from, DraftNode to, int crowding) {}

  private void spread(DraftGroup group, List<DraftNode> usable) {
    int before = draft.crowding.of(group.voters);
    List<Swap> better = new ArrayList<>();
    for (DraftNode from : group.voters) {
      for (DraftNode to : usable) {
        int after = draft.crowding.after(group.voters, from, to);
        if (after < before
            && !group.has(to)
            && Brakes.staysInSet(from, to)
            && draft.sites.allows(group.voters, from, to)) {
          better.add(new Swap(from, to, after));
        }
      }
    }
    Optional<Swap> best =
        better.stream()
            .min(
                Comparator.comparing(
                        (Swap swap) -> brakes.capacity(swap.to, group.bytes).isPresent())
                    .thenComparingInt(Swap::crowding)
                    .thenComparingInt(swap -> swap.to.groups.size() - swap.from.groups.size())
                    .thenComparing(swap -> swap.from.equals(group.leader)));
    if (best.isEmpty()) {
      return;
    }
    DraftNode from = best.get().from;
    DraftNode to = best.get().to;
    String reason = Crowding.fault(group.name, from, to, before, best.get().crowding);
    Optional<String> blocked = Brakes.pinned(group).or(() -> brakes.capacity(to, group.bytes));
    if (blocked.isPresent()) {
      draft.addBlocked(PlacementRule.SPREAD, group, from, reason, blocked.get());
      return;
    }
    Optional<String> brake =
        brakes
            .optional()
            .or(brakes::urgentFirst)
            .or(() -> optionalMove(brakes, group))
            .or(() -> brakes.uptime(to))
            .or(() -> Brakes.oneSnapshotPerNode(to))
            .or(brakes::moveLimit);
    draft.add(PlacementRule.SPREAD, group, from, to, reason, brake);
  }
}
