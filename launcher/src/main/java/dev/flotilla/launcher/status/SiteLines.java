package dev.flotilla.launcher.status;

import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.operations.Site;
import java.util.ArrayList;
import java.util.List;

/**
 * Formats the section of {@code flotilla status} about sites, including the effect of losing each.
 * A site is listed if the placement setting {@code sites} names it.
 */
public final class SiteLines {
  private SiteLines() {}

  /** Returns a heading and a line per site, or an empty list if there are no sites. */
  public static List<String> of(List<Site> sites) {
    List<String> lines = new ArrayList<>();
    if (!sites.isEmpty()) {
      lines.add("Sites, in order of preference:");
    }
    for (Site site : sites) {
      lines.add(
          "  %s%s: %d of %d %s, and %s; %s"
              .formatted(
                  site.name().isEmpty() ? "no zone" : site.name(),
                  site.listed() ? "" : " (not listed)",
                  site.answering(),
                  site.nodes().size(),
                  site.answering() == 1 ? "nodes answers" : "nodes answer",
                  site.leaders() == 1
                      ? "1 group is led there"
                      : site.leaders() + " groups are led there",
                  describeLossImpact(site)));
    }
    return lines;
  }

  /**
   * Names the groups that would lose their quorum without the site, and those that could also lose
   * writes because the site has a majority of their voters.
   */
  private static String describeLossImpact(Site site) {
    if (site.survivesLoss()) {
      return "the cluster survives its loss";
    }
    return "its loss would stop "
        + Diagnosis.formatList(site.stoppedByLoss(), "and")
        + (site.majorityOf().isEmpty()
            ? ", but lose no write"
            : ", and may lose writes of " + String.join(", ", site.majorityOf()));
  }
}
