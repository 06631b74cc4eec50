package dev.flotilla.control.planner;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * With the setting {@code sites}, no site holds a majority of a group's voters. Every acknowledged
 * write is then in two sites.
 */
public final class SiteRule {
  private final List<String> sites;

  /**
   * @param sites in order of preference; empty = the rule does not apply
   */
  public SiteRule(List<String> sites) {
    this.sites = sites;
  }

  /**
   * The site that breaks the rule. Nodes without a zone may be anywhere, so they count as one site.
   *
   * @param zones that of each voter
   */
  public Optional<String> majority(Collection<String> zones) {
    return zones.stream()
        .filter(zone -> applies() && 2 * Collections.frequency(zones, zone) > zones.size())
        .findFirst();
  }

  /** For an operator who places a group's voters in these zones; empty when they keep the rule. */
  public Optional<String> warning(String group, Collection<String> zones) {
    return majority(zones)
        .map(site ->
            "%s has a majority of its voters in %s, so losing that site may lose writes."
                .formatted(group, describe(site)));
  }

  /** As in {@code the site east}. */
  public static String describe(String site) {
    return site.isEmpty() ? "the site without a name" : "the site " + site;
  }

  boolean applies() {
    return !sites.isEmpty();
  }

  /** 0 is the most preferred. All zones that are not listed share the last rank. */
  int rank(String zone) {
    int index = sites.indexOf(zone);
    return index < 0 ? sites.size() : index;
  }

  boolean admits(DraftNode node) {
    return !applies() || node.rank < sites.size();
  }

  /**
   * Whether a replica may go to a node. It may stay in a site that has a majority already: to
   * refuse that would only keep a dead voter.
   *
   * @param from null for a new group, which is judged once all its voters are chosen
   */
  boolean allows(List<DraftNode> voters, @Nullable DraftNode from, DraftNode to) {
    if (!applies() || from == null) {
      return true;
    }
    boolean replacesVoter = voters.contains(from);
    int size = voters.size() + (replacesVoter ? 0 : 1);
    long inSite = 1 + voters.stream().filter(voter -> voter.zone == to.zone).count();
    return (replacesVoter && from.zone == to.zone) || 2 * inSite <= size;
  }
}
