package dev.flotilla.control.planner;

import dev.flotilla.client.routing.GroupView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Plans leadership transfers in a {@link Draft}: off degraded and paused nodes, into the preferred
 * site, and between the nodes of a site to balance their leader counts. Each {@code check} method
 * returns why a transfer must wait, or empty if it may start.
 */
final class LeaderRules {
  /** The limit on concurrent transfers is low, because a group serves no requests during one. */
  private static final int MAX_TRANSFERS = 32;

  private final Draft draft;
  private final SafetyLimits limits;

  /** The ids of the groups whose leaders are kept together, and so are not balanced. */
  private final Set<Integer> colocatedGroups = new TreeSet<>();

  private int colocationTransfers;

  LeaderRules(Draft draft, SafetyLimits limits) {
    this.draft = draft;
    this.limits = limits;
  }

  /**
   * Moves leaders off degraded and paused nodes. Clients are affected until this is done, so it
   * waits neither for replica moves, nor for the cooldown, nor for a restarted node to warm up.
   */
  void moveOffDegradedOrPaused() {
    for (DraftNode node : draft.nodes()) {
      if (node.health.isDegraded() || node.spec.getPaused()) {
        // The metadata group goes last, because its leader runs the driver.
        for (DraftGroup group : List.copyOf(node.ledGroups).reversed()) {
          if (!group.movesLeader) {
            moveOffDegradedOrPaused(group, node);
          }
        }
      }
    }
  }

  private void moveOffDegradedOrPaused(DraftGroup group, DraftNode from) {
    String reason =
        from.health.isDegraded()
            ? from.name + " is degraded: " + from.health.storedHealth().getReason()
            : from.name + " is paused";
    Optional<DraftNode> target =
        group.voters.stream()
            .filter(node -> SafetyLimits.canLead(group, node))
            .min(bestLeaderFirst(group));
    if (target.isPresent()) {
      // checkAutomaticStepsAllowed also blocks while many nodes are unreachable. That must not
      // delay a transfer to a more preferred site (lower rank): moveToPreferredSite would start it
      // regardless, but skips the group once a transfer is planned here.
      Optional<String> blockReason =
          target.get().siteRank < from.siteRank
              ? limits.checkPlacementEnabled()
              : limits.checkAutomaticStepsAllowed();
      draft.add(PlacementRule.EVACUATE, group, from, target.get(), reason, blockReason);
    } else {
      String why = "no other voter of %s is healthy and has caught up".formatted(group.name);
      draft.addBlocked(PlacementRule.EVACUATE, group, from, reason, why);
    }
  }

  private Comparator<DraftNode> bestLeaderFirst(DraftGroup group) {
    return Comparator.comparing((DraftNode node) -> SafetyLimits.isUnhealthy(node))
        .thenComparing(node -> limits.checkReadyToLead(group, node).isPresent())
        .thenComparingInt(node -> node.siteRank)
        .thenComparingInt(node -> node.ledGroups.size())
        .thenComparingInt(node -> node.id);
  }

  /**
   * Moves leaders to more preferred sites. This matters most after the loss of a site, so missing
   * voters, replica moves, cooldowns and large numbers of unreachable nodes do not delay it.
   */
  void moveToPreferredSite() {
    long transfers = draft.groups.stream().filter(group -> group.spec.hasLeaderMove()).count();
    int limit = draft.steps.size() + Draft.MAX_STEPS_PER_RULE;
    // The metadata group goes last, because its transfer stops the driver.
    for (DraftGroup group : draft.groups.reversed()) {
      DraftNode from = group.leader;
      if (from != null && from.siteRank > 0 && !group.movesLeader && draft.steps.size() < limit) {
        transfers += moveToPreferredSite(group, from, transfers < MAX_TRANSFERS) ? 1 : 0;
      }
    }
  }

  /**
   * Plans the group's transfer to a more preferred site if possible, and returns whether it did.
   * Instead of the cooldown, only a short pause must have passed since the group's last transfer.
   */
  private boolean moveToPreferredSite(DraftGroup group, DraftNode from, boolean withinLimit) {
    DraftNode to =
        draft.currentVoters(group).stream()
            .filter(node -> node.siteRank < from.siteRank)
            .filter(node -> !SafetyLimits.isUnhealthy(node) && SafetyLimits.canLead(group, node))
            .min(bestLeaderFirst(group))
            .orElse(null);
    if (to == null) {
      return false;
    }
    String reason = "the site %s comes before that of %s".formatted(to.spec.getZone(), from.name);
    Optional<String> notReadyReason =
        limits.checkReadyToLead(group, to).or(() -> limits.checkPauseAfterTransfer(group, to));
    if (notReadyReason.isPresent()) {
      // Unlike add, addBlocked does not count the transfer as done, so the site that leads in the
      // meantime can still be balanced.
      draft.addBlocked(PlacementRule.PREFER, group, from, reason, notReadyReason.get());
      return false;
    }
    Optional<String> blockReason =
        limits
            .checkPlacementEnabled()
            .or(() -> withinLimit ? Optional.empty() : Optional.of("earlier transfers go first"));
    draft.add(PlacementRule.PREFER, group, from, to, reason, blockReason);
    return true;
  }

  /** One leadership transfer in a chain of transfers. */
  private record Hop(DraftGroup group, DraftNode from, DraftNode to) {}

  /**
   * Balances the leader counts. A node that leads too many groups may share no group with a node
   * that leads too few, so leaderships are shifted along a chain of transfers through other nodes.
   * When no such chain remains, the assignment is optimal (Harvey et al., "Semi-matchings for
   * bipartite graphs and load balancing").
   */
  void balance(boolean colocatesLeaders) {
    Optional<String> globalBlockReason =
        limits
            .checkNonUrgentStepsAllowed()
            .or(limits::checkNoReplicaMoves)
            .or(limits::checkLeadersKnown);
    if (colocatesLeaders) {
      groupsWithSameVoters().forEach(groups -> colocate(groups, globalBlockReason));
    }
    balance(hop -> checkHop(hop).isEmpty(), globalBlockReason);
    balance(_ -> true, globalBlockReason);
  }

  /** Omits the metadata group, because it has few writes and its leader runs the driver. */
  private List<List<DraftGroup>> groupsWithSameVoters() {
    Map<List<Integer>, List<DraftGroup>> byVoters = new LinkedHashMap<>();
    for (DraftGroup group : draft.groups) {
      if (!group.name.equals(GroupView.META)) {
        List<Integer> voters = group.voters.stream().map(node -> node.id).sorted().toList();
        byVoters.computeIfAbsent(voters, _ -> new ArrayList<>()).add(group);
      }
    }
    return byVoters.values().stream().filter(groups -> groups.size() > 1).toList();
  }

  /**
   * Moves the leaderships of groups with the same voters to one node, so that their log entries
   * share messages and fsyncs. The node that leads most of them gets the rest. Each transfer
   * increases that node's lead, so later plans choose the same node.
   */
  private void colocate(List<DraftGroup> groups, Optional<String> globalBlockReason) {
    groups.forEach(group -> colocatedGroups.add(group.id));
    DraftNode to =
        groups.getFirst().voters.stream()
            .filter(node ->
                node.isBalancingTarget()
                    && !SafetyLimits.isUnhealthy(node)
                    && countLedBy(node, groups) > 0)
            .min(
                Comparator.comparingInt((DraftNode node) -> node.siteRank)
                    .thenComparingLong(node -> -countLedBy(node, groups))
                    .thenComparingInt(node -> node.ledGroups.size())
                    .thenComparingInt(node -> node.id))
            .orElse(null);
    if (to == null) {
      return;
    }
    String reason = to.name + " leads other groups with the same voters (colocate-leaders)";
    for (DraftGroup group : groups) {
      DraftNode from = group.leader;
      if (from != null && !from.equals(to) && colocationTransfers < MAX_TRANSFERS) {
        Hop hop = new Hop(group, from, to);
        Optional<String> delay = checkHop(hop);
        if (isPossible(hop) && delay.isPresent()) {
          // With add, this waiting transfer would block the balancing of all other groups; see
          // checkNoWaitingTransfers.
          draft.addBlocked(PlacementRule.LEADERS, group, from, reason, delay.get());
        } else if (isPossible(hop)) {
          colocationTransfers++;
          draft.add(PlacementRule.LEADERS, group, from, to, reason, globalBlockReason);
        }
      }
    }
  }

  private static long countLedBy(DraftNode node, List<DraftGroup> groups) {
    return groups.stream().filter(group -> node.equals(group.leader)).count();
  }

  private void balance(Predicate<Hop> allowed, Optional<String> globalBlockReason) {
    List<DraftNode> sources = new ArrayList<>(draft.nodes());
    sources.removeIf(node -> !node.isBalancingTarget());
    int fewest = sources.stream().mapToInt(node -> node.ledGroups.size()).min().orElse(0);
    Comparator<DraftNode> busiestLast =
        Comparator.comparingInt((DraftNode node) -> node.ledGroups.size())
            .thenComparingInt(node -> -node.id);
    // The nodes from which no chain reaches a less loaded node. Later searches skip them.
    Set<Integer> exhausted = new TreeSet<>();
    int limit = draft.steps.size() + MAX_TRANSFERS;
    sources.sort(busiestLast);
    while (!sources.isEmpty()
        && sources.getLast().ledGroups.size() - fewest >= 2
        && draft.steps.size() < limit) {
      List<Hop> chain = shortestChain(sources.getLast(), allowed, exhausted);
      if (chain.isEmpty()) {
        sources.removeLast();
      } else {
        add(chain, globalBlockReason);
        sources.sort(busiestLast);
      }
    }
  }

  /** Finds the shortest chain, if any, to a node that leads at least two fewer groups. */
  private List<Hop> shortestChain(
      DraftNode source, Predicate<Hop> allowed, Set<Integer> exhausted) {
    Map<Integer, Hop> reachedBy = new TreeMap<>();
    Deque<DraftNode> queue = new ArrayDeque<>(List.of(source));
    while (!queue.isEmpty()) {
      DraftNode from = queue.remove();
      Hop best = null;
      // Reversing tries the metadata group last, because its transfer restarts the driver.
      for (DraftGroup group : from.ledGroups.reversed()) {
        for (DraftNode to : group.voters) {
          Hop hop = new Hop(group, from, to);
          if (to.equals(source)
              || exhausted.contains(to.id)
              || reachedBy.containsKey(to.id)
              || colocatedGroups.contains(group.id)
              || !isPossible(hop)
              || !allowed.test(hop)) {
            continue;
          }
          reachedBy.put(to.id, hop);
          queue.add(to);
          if (best == null || to.ledGroups.size() < best.to.ledGroups.size()) {
            best = hop;
          }
        }
      }
      if (best != null && source.ledGroups.size() - best.to.ledGroups.size() >= 2) {
        List<Hop> chain = new ArrayList<>();
        for (Hop hop = best; hop != null; hop = reachedBy.get(hop.from.id)) {
          chain.addFirst(hop);
        }
        return chain;
      }
    }
    exhausted.add(source.id);
    exhausted.addAll(reachedBy.keySet());
    return List.of();
  }

  private static boolean isPossible(Hop hop) {
    return hop.group.isActive()
        && !hop.group.movesLeader
        && hop.to.siteRank == hop.from.siteRank
        && !SafetyLimits.isUnhealthy(hop.to)
        && SafetyLimits.canLead(hop.group, hop.to);
  }

  /** Returns why a transfer must wait. */
  private Optional<String> checkHop(Hop hop) {
    return limits
        .checkLeaderCooldown(hop.group)
        .or(() -> limits.checkNodeStable(hop.to))
        .or(() -> SafetyLimits.checkNoOtherMove(hop.group))
        .or(() -> SafetyLimits.checkMembershipSettled(hop.group))
        .or(() -> SafetyLimits.checkAllMembersVoting(hop.group))
        .or(() -> limits.checkMetaLeaderMayMove(hop.group));
  }

  /** A chain's transfers start or wait together, because a partial chain does not help. */
  private void add(List<Hop> chain, Optional<String> globalBlockReason) {
    DraftNode first = chain.getFirst().from;
    DraftNode last = chain.getLast().to;
    String reason =
        "%s leads %s groups and %s leads %s"
            .formatted(first.name, first.ledGroups.size(), last.name, last.ledGroups.size());
    Optional<String> blockReason =
        globalBlockReason
            .or(() -> chain.stream().flatMap(hop -> checkHop(hop).stream()).findFirst())
            .or(this::checkNoWaitingTransfers);
    chain.forEach(
        hop -> draft.add(PlacementRule.LEADERS, hop.group, hop.from, hop.to, reason, blockReason));
  }

  /**
   * Blocks a chain while earlier transfers are waiting, because the chain was planned as if they
   * were done. Steps without a destination (0) do not count as done.
   */
  private Optional<String> checkNoWaitingTransfers() {
    return draft.steps.stream()
        .filter(step -> step.rule().movesLeader() && step.isWaiting() && step.to() != 0)
        .findFirst()
        .map(_ -> "earlier transfers go first");
  }
}
