package dev.flotilla.control.planner;

import dev.flotilla.proto.control.v1.GroupState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Plans, in a {@link Draft}, the replica moves that repair (replace replicas on dead nodes), drain
 * (empty nodes that are being removed) and spread (separate voters that share a zone or machine).
 * No move may give a site a majority of a group's voters. A {@code check} method returns the reason
 * to wait, or empty if there is none.
 */
final class VoterRules {
  private final Draft draft;
  private final SafetyLimits limits;
  private final DestinationSelector destinations;
  private final PlacementSettings settings;

  VoterRules(Draft draft, SafetyLimits limits, PlacementSettings settings) {
    this.draft = draft;
    this.limits = limits;
    this.destinations = new DestinationSelector(draft, limits);
    this.settings = settings;
  }

  private static List<DraftNode> members(DraftGroup group, Predicate<DraftNode> filter) {
    // A group that is still bootstrapping is left alone.
    if (group.spec.getState() == GroupState.GROUP_STATE_FOUNDING) {
      return List.of();
    }
    // Skip the destination of a running move. If that node fails, the move times out and removes
    // the node from the group, so no further step is needed.
    return Stream.concat(group.voters.stream(), group.learners.stream())
        .filter(filter)
        .filter(node -> node.id != group.spec.getReplicaMove().getTo())
        .sorted(Comparator.comparing(node -> node.reachable))
        .toList();
  }

  /** Runs the checks that apply to every replica move. */
  static Optional<String> checkMove(DraftGroup group, DraftNode to) {
    return SafetyLimits.checkNoOtherMove(group)
        .or(() -> SafetyLimits.checkMembershipSettled(group))
        .or(() -> SafetyLimits.checkNoIncomingSnapshot(to));
  }

  /** Runs the stricter group checks for a move that only optimizes the placement. */
  static Optional<String> checkNonUrgentMove(SafetyLimits limits, DraftGroup group) {
    return SafetyLimits.checkNoOtherMove(group)
        .or(() -> SafetyLimits.checkGroupStable(group))
        .or(() -> limits.checkMembershipCooldown(group));
  }

  void replaceDeadReplicas() {
    for (DraftGroup group : draft.groups) {
      for (DraftNode node : members(group, each -> !each.reachable && !each.isLeaving())) {
        replaceDeadReplicas(group, node);
      }
    }
  }

  private void replaceDeadReplicas(DraftGroup group, DraftNode node) {
    String reason = node.name + (node.health.isDead() ? " is dead" : " does not answer");
    Optional<String> blocked =
        checkNotInMaintenance(node)
            .or(() -> checkDeclaredDead(node))
            .or(limits::checkAutomaticStepsAllowed)
            .or(() -> SafetyLimits.checkMembershipSettled(group))
            .or(() -> checkNotSurplusLearner(group, node));
    Optional<DraftNode> target =
        blocked.isPresent() ? Optional.empty() : destinations.selectForAutomaticMove(group, node);
    if (target.isPresent()) {
      draft.add(
          PlacementRule.REPAIR, group, node, target.get(), reason, checkMove(group, target.get()));
    } else {
      String why = blocked.orElseGet(() -> destinations.explainNoDestination(group, node));
      draft.addBlocked(PlacementRule.REPAIR, group, node, reason, why);
    }
  }

  private static Optional<String> checkNotInMaintenance(DraftNode node) {
    String why =
        node.restarting
            ? "%s is being restarted"
            : "%1$s is paused; run flotilla nodes resume %1$s";
    return SafetyLimits.isInMaintenance(node)
        ? Optional.of(why.formatted(node.name))
        : Optional.empty();
  }

  private Optional<String> checkDeclaredDead(DraftNode node) {
    if (node.health.isDead()) {
      return Optional.empty();
    }
    long unreachableSince = node.health.storedHealth().getSilentSinceMillis();
    long remainingMillis =
        settings.deadAfter().toMillis()
            - (unreachableSince == 0 ? 0 : limits.millisSince(unreachableSince));
    return Optional.of(
        remainingMillis > 0
            ? "it may come back; %s to go (dead-after)"
                .formatted(SafetyLimits.formatDuration(remainingMillis))
            : "it is not known to be dead: others hear it, or the leader of meta is new");
  }

  /**
   * Blocks the replacement of a dead learner if the group has an odd number of voters. A
   * replacement always becomes a voter, and would make that number even. With an even number, the
   * learner may be a voter that was demoted after losing its disk, and replacing it restores the
   * group's size.
   */
  private static Optional<String> checkNotSurplusLearner(DraftGroup group, DraftNode node) {
    return group.learners.contains(node) && group.voters.size() % 2 == 1
        ? Optional.of(
            "it is only a learner; run flotilla members remove %s %s"
                .formatted(group.name, node.name))
        : Optional.empty();
  }

  /**
   * Plans the moves off nodes that an operator is removing. Unlike for an automatic move, the
   * destination may exceed a capacity limit if necessary.
   */
  void drainLeavingNodes() {
    for (DraftGroup group : draft.groups) {
      for (DraftNode node : members(group, DraftNode::isLeaving)) {
        String reason = node.name + " is being removed";
        Optional<String> unsettled = SafetyLimits.checkMembershipSettled(group);
        Optional<DraftNode> target =
            unsettled.isPresent()
                ? Optional.empty()
                : destinations.selectForOperatorRequest(
                    group.voters, group.learners, node, group.bytes);
        if (target.isPresent()) {
          draft.add(
              PlacementRule.DRAIN,
              group,
              node,
              target.get(),
              reason,
              checkMove(group, target.get()));
        } else {
          String noDestination =
              "no other node answers, has disk space and is not in %s yet; start one"
                  .formatted(group.name);
          String why =
              unsettled
                  .or(() -> destinations.explainSiteConflict(group.name, group.voters, node))
                  .orElse(noDestination);
          draft.addBlocked(PlacementRule.DRAIN, group, node, reason, why);
        }
      }
    }
  }

  void spreadOverFailureDomains() {
    List<DraftNode> usable =
        draft.nodes().stream()
            .filter(DraftNode::isBalancingTarget)
            .filter(draft.sites::isInAllowedSite)
            .toList();
    // Each node without a zone counts as a separate zone.
    int zones = (int) usable.stream().map(n -> n.zone == 0 ? -n.id : n.zone).distinct().count();
    int machines = (int) usable.stream().map(node -> node.machine).distinct().count();
    int limit = draft.steps.size() + Draft.MAX_STEPS_PER_RULE;
    for (DraftGroup group : draft.groups) {
      if (draft.steps.size() < limit
          && group.isActive()
          && !group.movesReplica
          && isPoorlySpread(group, zones, machines)) {
        spreadOverFailureDomains(group, usable);
      }
    }
  }

  /** Returns whether the colocation penalty is higher than necessary. */
  private boolean isPoorlySpread(DraftGroup group, int zones, int machines) {
    return draft.colocationPenalty.of(group.voters)
        > draft.colocationPenalty.lowerBound(group.voters.size(), zones, machines);
  }

  private record Swap(DraftNode from, DraftNode to, int penalty) {}

  private void spreadOverFailureDomains(DraftGroup group, List<DraftNode> usable) {
    int before = draft.colocationPenalty.of(group.voters);
    List<Swap> better = new ArrayList<>();
    for (DraftNode from : group.voters) {
      for (DraftNode to : usable) {
        int after = draft.colocationPenalty.afterMove(group.voters, from, to);
        if (after < before
            && !group.hasMember(to)
            && SafetyLimits.inSameNodePool(from, to)
            && draft.sites.allows(group.voters, from, to)) {
          better.add(new Swap(from, to, after));
        }
      }
    }
    Optional<Swap> best =
        better.stream()
            .min(
                Comparator.comparing(
                        (Swap swap) -> limits.checkCapacity(swap.to, group.bytes).isPresent())
                    .thenComparingInt(Swap::penalty)
                    .thenComparingInt(swap -> swap.to.groups.size() - swap.from.groups.size())
                    .thenComparing(swap -> swap.from.equals(group.leader)));
    if (best.isEmpty()) {
      return;
    }
    DraftNode from = best.get().from;
    DraftNode to = best.get().to;
    String reason =
        ColocationPenalty.describeViolation(group.name, from, to, before, best.get().penalty);
    Optional<String> blocked =
        SafetyLimits.checkNotPinned(group).or(() -> limits.checkCapacity(to, group.bytes));
    if (blocked.isPresent()) {
      draft.addBlocked(PlacementRule.SPREAD, group, from, reason, blocked.get());
      return;
    }
    Optional<String> blockReason =
        limits
            .checkNonUrgentStepsAllowed()
            .or(limits::checkNoUrgentMoves)
            .or(() -> checkNonUrgentMove(limits, group))
            .or(() -> limits.checkUptime(to))
            .or(() -> SafetyLimits.checkNoIncomingSnapshot(to))
            .or(limits::checkMoveLimit);
    draft.add(PlacementRule.SPREAD, group, from, to, reason, blockReason);
  }
}
