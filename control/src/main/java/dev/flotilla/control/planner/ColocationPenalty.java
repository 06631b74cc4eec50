package dev.flotilla.control.planner;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes an anti-affinity penalty for a group whose voters share zones or machines. A penalty of
 * 0 means that the group survives the loss of any zone and has one voter per machine. Shared zones
 * weigh more than shared machines.
 *
 * <p>If the zones are configured as sites (data centres in order of preference), a majority in one
 * site weighs most, so 2 + 2 voters are better than 3 + 1. Each of the first two sites that has no
 * voter adds a penalty between that of a zone and that of a machine.
 */
final class ColocationPenalty {
  /** The ratio exceeds any group's number of voters, so penalties compare lexicographically. */
  private static final int WEIGHT_RATIO = 1 << 7;

  private static final int PER_EMPTY_SITE = WEIGHT_RATIO;
  private static final int PER_ZONE = WEIGHT_RATIO * PER_EMPTY_SITE;
  private static final int PER_MAJORITY = WEIGHT_RATIO * PER_ZONE;

  /** The sites that should have a voter: leaders run in the first, or else in the second. */
  private static final int LEADING_SITES = 2;

  private final boolean hasSites;

  ColocationPenalty(SiteRule sites) {
    hasSites = sites.isEnabled();
  }

  /** Returns the penalty of a group's voters. */
  int of(List<DraftNode> voters) {
    return afterMove(voters, null, null);
  }

  /** Returns the penalty after the voter {@code from} is replaced by {@code to}. */
  int afterMove(List<DraftNode> voters, @Nullable DraftNode from, @Nullable DraftNode to) {
    int size = voters.size() + (to == null ? 0 : 1) - (voters.contains(from) ? 1 : 0);
    int penalty = to == null ? 0 : addedPenalty(voters, voters.size(), from, to, size);
    for (int i = 0; i < voters.size(); i++) {
      if (!voters.get(i).equals(from)) {
        penalty += addedPenalty(voters, i, from, voters.get(i), size);
      }
    }
    for (int rank = 0; hasSites && rank < LEADING_SITES; rank++) {
      penalty +=
          (to != null && to.siteRank == rank) || hasVoterInSite(voters, from, rank)
              ? 0
              : PER_EMPTY_SITE;
    }
    return penalty;
  }

  private static boolean hasVoterInSite(
      List<DraftNode> voters, @Nullable DraftNode excluded, int rank) {
    return voters.stream().anyMatch(voter -> voter.siteRank == rank && !voter.equals(excluded));
  }

  /** Returns the penalty that the node adds to the first {@code count} voters. */
  private int addedPenalty(
      List<DraftNode> voters, int count, @Nullable DraftNode excluded, DraftNode node, int size) {
    int inZone = 0;
    int onMachine = 0;
    for (int i = 0; i < count; i++) {
      DraftNode other = voters.get(i);
      if (!other.equals(excluded)) {
        inZone += node.zone != 0 && other.zone == node.zone ? 1 : 0;
        onMachine += other.machine == node.machine ? 1 : 0;
      }
    }
    return (hasSites && inZone >= maxPerSite(size) ? PER_MAJORITY : 0)
        + (inZone >= maxPerZone(size) ? PER_ZONE : 0)
        + Math.min(1, onMachine);
  }

  /** Returns the largest number of voters that is not a majority, but at least one. */
  private static int maxPerSite(int voters) {
    return Math.max(1, voters / 2);
  }

  /** Returns the largest number of voters whose loss a group survives, but at least one. */
  private static int maxPerZone(int voters) {
    return Math.max(1, (voters - 1) / 2);
  }

  /** Returns a lower bound on the penalty for the given numbers of voters, zones and machines. */
  int lowerBound(int voters, int zones, int machines) {
    return (hasSites ? Math.max(0, voters - zones * maxPerSite(voters)) * PER_MAJORITY : 0)
        + Math.max(0, voters - zones * maxPerZone(voters)) * PER_ZONE
        + Math.max(0, voters - machines);
  }

  /** Describes the most severe violation that moving a voter reduces. */
  static String describeViolation(
      String group, DraftNode from, DraftNode to, int before, int after) {
    String zone = from.spec.getZone();
    if (before / PER_MAJORITY != after / PER_MAJORITY) {
      return "the site %s holds a majority of the voters of %s".formatted(zone, group);
    }
    if (before / PER_ZONE != after / PER_ZONE) {
      return "%s would not survive the loss of the zone %s".formatted(group, zone);
    }
    return before / PER_EMPTY_SITE != after / PER_EMPTY_SITE
        ? "%s has no voter in the site %s".formatted(group, to.spec.getZone())
        : "two voters of %s are on the machine of %s".formatted(group, from.name);
  }
}
