package dev.flotilla.control.planner;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The placement constraint that no site holds a majority of a group's voters, so that every
 * acknowledged write is stored in at least two sites. It applies only if {@code sites} is set.
 */
public final class SiteRule {
  private final List<String> sites;

  /** The sites are in order of preference. An empty list disables the rule. */
  public SiteRule(List<String> sites) {
    this.sites = sites;
  }

  /**
   * Returns the site that holds a majority of the voters in these zones, if any. Nodes without a
   * zone could be anywhere, so they count as a single site.
   */
  public Optional<String> majoritySite(Collection<String> zones) {
    return zones.stream()
        .filter(zone -> isEnabled() && 2 * Collections.frequency(zones, zone) > zones.size())
        .findFirst();
  }

  /** Returns a warning for an operator, if voters in these zones would violate the rule. */
  public Optional<String> warning(String group, Collection<String> zones) {
    return majoritySite(zones)
        .map(site ->
            "%s has a majority of its voters in %s, so losing that site may lose writes."
                .formatted(group, describe(site)));
  }

  /** Returns a description such as {@code the site east}. */
  public static String describe(String site) {
    return site.isEmpty() ? "the site without a name" : "the site " + site;
  }

  boolean isEnabled() {
    return !sites.isEmpty();
  }

  /** Returns the zone's rank, where 0 is the most preferred. Unlisted zones share the last. */
  int rank(String zone) {
    int index = sites.indexOf(zone);
    return index < 0 ? sites.size() : index;
  }

  /** Returns whether the node is in a listed site, or the rule is disabled. */
  boolean isInAllowedSite(DraftNode node) {
    return !isEnabled() || node.siteRank < sites.size();
  }

  /**
   * Returns whether a replica may move to a node. A move within a site is allowed even if the site
   * already has a majority, because rejecting it would only leave a dead voter in place.
   *
   * @param from the source node, or null for a new group, which is checked once all its voters are
   *     chosen
   */
  boolean allows(List<DraftNode> voters, @Nullable DraftNode from, DraftNode to) {
    if (!isEnabled() || from == null) {
      return true;
    }
    boolean replacesVoter = voters.contains(from);
    int size = voters.size() + (replacesVoter ? 0 : 1);
    long inSite = 1 + voters.stream().filter(voter -> voter.zone == to.zone).count();
    return (replacesVoter && from.zone == to.zone) || 2 * inSite <= size;
  }
}
