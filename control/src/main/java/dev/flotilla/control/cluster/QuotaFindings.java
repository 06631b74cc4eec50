package dev.flotilla.control.cluster;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.quota.QuotaStatus;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates a {@link Diagnosis}'s findings about storage quotas. A full quota is only a warning,
 * because the quota is working as intended and the cluster still serves all other keys.
 */
final class QuotaFindings {
  /**
   * The warning threshold, as a share of the effective limit: the configured limit plus any bytes
   * granted when an upgrade changed how sizes are counted.
   */
  private static final int NEARLY_FULL_PERCENT = 80;

  private QuotaFindings() {}

  static List<Finding> of(ClusterView view) {
    List<Finding> findings = new ArrayList<>();
    for (QuotaStatus quota : view.quotas()) {
      String subject =
          quota.prefix().equals(QuotaStatus.HIDDEN)
              ? "a quota on keys that you may not read"
              : "the quota on '" + quota.prefix() + "'";
      if (quota.full()) {
        findings.add(
            warning(
                subject,
                quota.evictionLags()
                    ? "{its|their} eviction has fallen far behind, so {it refuses|they refuse} writes that add bytes"
                    : "{it is full, and refuses|they are full, and refuse} writes that add bytes",
                quota.evictionLags()
                    ? "write less, or add groups"
                    : "delete keys, or raise {it|the quotas}",
                Runbook.QUOTA_FULL));
      } else if (100.0 * quota.unevictableBytes() / quota.effectiveLimitBytes()
          >= NEARLY_FULL_PERCENT) {
        findings.add(
            warning(
                subject,
                "at least "
                    + NEARLY_FULL_PERCENT
                    + " % of {it|each} are used"
                    + (quota.onlyVolatile() ? " by keys without a TTL" : ""),
                "delete keys, or raise {it|the quotas}",
                Runbook.QUOTA_NEARLY_FULL));
      }
    }
    // The metadata group's leader sums the usage of all groups.
    if (!view.quotas().isEmpty()
        && view.groups().stream().anyMatch(group -> group.isMeta() && !group.acceptsWrites())) {
      findings.add(
          warning(
              "the quotas",
              "their use is not added up, so writes go on and nothing is evicted",
              "bring meta back",
              Runbook.NO_LEADER));
    }
    return findings.stream().distinct().toList();
  }

  private static Finding warning(String subject, String cause, String remedy, Runbook runbook) {
    return new Finding(
        Severity.WARN,
        List.of(),
        List.of(subject),
        Phrase.of(cause),
        Phrase.of(remedy),
        List.of(),
        runbook,
        0);
  }
}
