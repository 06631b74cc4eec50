package dev.flotilla.simulation.mutants;

import java.util.List;
import java.util.stream.Stream;

/** One mutant for each multi-site rule. */
final class SiteMutants {
  private static final int SEEDS = 6;
  private static final String PREFER_BRAKES =
      "limits.checkReadyToLead(group, to).or(() -> limits.checkPauseAfterTransfer(group, to))";

  private SiteMutants() {}

  static List<Mutant> all() {
    return Stream.of(ofVoters(), ofLeaders(), ofDistance()).flatMap(List::stream).toList();
  }

  private static Mutant of(String name, String what, Focus focus) {
    return Mutant.of(name, "sites", what).in(focus).within(SEEDS);
  }

  private static List<Mutant> ofVoters() {
    return List.of(
        of(
                "repair-gives-a-site-a-majority",
                "a dead site's voters move into another site",
                Focus.LAST_SITE_AWAY)
            .edit("SiteRule", "2 * inSite <= size", "inSite <= size"),
        of(
                "new-group-in-two-sites",
                "a group that is added while a site is away has its majority in another",
                Focus.LAST_SITE_AWAY)
            .edit("GroupChanges", "majority.isPresent() && request.nodes().isEmpty()", "false"),
        of(
                "three-and-one-like-two-and-two",
                "3 + 1 voters count as no worse than 2 + 2",
                Focus.THREE_AND_ONE)
            .edit("ColocationPenalty", "hasSites && inZone >= maxPerSite(size)", "false")
            .edit(
                "ColocationPenalty",
                "hasSites ? Math.max(0, voters - zones * maxPerSite(voters)) * PER_MAJORITY : 0",
                "0"),
        of(
                "second-site-left-out",
                "a group needs a voter only in the first site",
                Focus.SECOND_SITE_LEFT_OUT)
            .edit("ColocationPenalty", "LEADING_SITES = 2", "LEADING_SITES = 1"));
  }

  private static List<Mutant> ofLeaders() {
    return List.of(
        of(
                "leaders-stay-where-elected",
                "no leadership moves to the first site",
                Focus.FIRST_SITE_PAUSED)
            .edit("Planner", "leaders.moveToPreferredSite();", ""),
        braked(
            "prefer-waits-for-silent-nodes",
            "a silent third of the nodes",
            "limits.checkAutomaticStepsAllowed()"),
        braked(
            "prefer-waits-for-repairs",
            "a missing voter",
            "SafetyLimits.checkAllMembersVoting(group)"),
        braked(
            "prefer-waits-for-the-cooldown", "the cooldown", "limits.checkLeaderCooldown(group)"),
        of(
                "site-leads-as-soon-as-it-is-back",
                "a site that was cut off gets the leaders at once",
                Focus.FIRST_SITE_AWAY)
            .edit("HealthTracker", "mark.setBackSinceMillis(wallMillis);", ""),
        of(
                "evacuation-ignores-sites",
                "a paused node's leaderships go to any site",
                Focus.FIRST_SITE_PAUSED)
            .edit("LeaderRules", ".thenComparingInt(node -> node.siteRank)", ""),
        of(
                "leaders-balanced-across-sites",
                "balancing takes leaderships out of the first site",
                Focus.FIRST_SITE_PAUSED)
            .edit("LeaderRules", "&& hop.to.siteRank == hop.from.siteRank", ""));
  }

  private static Mutant braked(String name, String cause, String brake) {
    return of(name, cause + " keeps leaders out of the second site", Focus.FIRST_SITE_AWAY)
        .edit("LeaderRules", PREFER_BRAKES, PREFER_BRAKES + ".or(() -> " + brake + ")");
  }

  private static List<Mutant> ofDistance() {
    return List.of(
        of(
                "waits-ignore-distance",
                "no wait of a move grows with the round trip",
                Focus.ONLY_DISTANCE)
            .edit("RouterGroupCalls", "return router.wanRttNanos();", "return 0;"));
  }
}
