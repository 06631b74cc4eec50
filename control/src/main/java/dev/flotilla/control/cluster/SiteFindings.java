package dev.flotilla.control.cluster;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.operations.Site;
import dev.flotilla.control.planner.SiteRule;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the problems with sites for a {@link Diagnosis}. A group that would become unavailable if a
 * site failed is not reported for that reason alone. With two sites this risk is expected, and with
 * more it results from nodes being down, which are reported separately.
 */
final class SiteFindings {
  private SiteFindings() {}

  static List<Finding> of(ClusterView view) {
    List<Finding> findings = new ArrayList<>();
    for (Site site : view.sites()) {
      if (!site.majorityOf().isEmpty()) {
        findings.add(
            new Finding(
                Severity.WARN,
                site.majorityOf(),
                site.majorityOf(),
                Phrase.plain(
                    SiteRule.describe(site.name())
                        + " holds a majority of the voters, so its loss may lose writes"),
                Phrase.of(
                    "move a voter{| of each} to another site, or see why the planner does not"),
                List.of("flotilla placement"),
                Runbook.SITE_HOLDS_MAJORITY,
                0));
      }
      // The planner uses only the zones listed in the "sites" setting.
      if (!site.listed()) {
        boolean hasName = !site.name().isEmpty();
        findings.add(
            new Finding(
                Severity.WARN,
                List.of(),
                site.nodes(),
                (hasName
                        ? Phrase.of("{its|their} zone ")
                            .then(site.name() + " is not among the sites")
                        : Phrase.of("{it names|they name} no zone"))
                    .then(Phrase.of(", so the planner gives {it|them} no replica")),
                hasName
                    ? Phrase.of(
                        "correct {its|their} zone, or add that with flotilla placement set sites=")
                    : Phrase.of(
                        "give {it the zone of its site|them the zones of their sites}, and restart {it|them}"),
                List.of(),
                Runbook.SITE_NOT_LISTED,
                0));
      }
    }
    return findings;
  }
}
