package dev.flotilla.control.cluster;

import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.proto.admin.v1.BackupStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The members of the status that {@code GET /api/status}, the dashboard and {@code flotilla status
 * -o json} have in common. Each adds its own form of the groups and their replicas.
 */
public final class StatusDocument {
  /**
   * A {@link Finding} as JSON.
   *
   * @param since when the problem began, or null if that is unknown
   */
  public record Problem(
      String severity,
      String text,
      String cause,
      String runbook,
      @Nullable Long since,
      List<String> subjects,
      List<String> groups,
      List<String> commands) {}

  private StatusDocument() {}

  /**
   * Returns the members by their names. "locks" counts the keys that transactions have locked, and
   * "restorableAgeMillis" is the age of the newest restore point.
   *
   * @param quotas those of the view's quotas that the reader may see
   */
  public static Map<String, Object> of(
      ClusterView view, List<QuotaStatus> quotas, Diagnosis diagnosis) {
    Map<String, Object> document = new LinkedHashMap<>();
    Overview overview = view.overview();
    if (overview != null) {
      document.put("progress", overview.progress());
      document.put("spareNodes", view.spareNodes());
      document.put("sites", overview.sites());
      document.put("roundTrips", overview.roundTrips());
    }
    document.put("hotSlots", HotSlot.listFrom(view));
    document.put("locks", GroupLocks.listFrom(view));
    document.put("quotas", quotas);
    document.put("balancers", view.balancers());
    document.put("backupTargets", BackupTarget.listFrom(view));
    view.backup()
        .filter(BackupStatus::hasRestorableAgeMillis)
        .ifPresent(backup -> document.put("restorableAgeMillis", backup.getRestorableAgeMillis()));
    document.put("findings", findings(diagnosis));
    return document;
  }

  public static List<Problem> findings(Diagnosis diagnosis) {
    return diagnosis.findings().stream()
        .map(each ->
            new Problem(
                each.severity().text(),
                each.text(),
                each.cause(),
                each.runbook().heading(),
                each.sinceMillis() == 0 ? null : each.sinceMillis(),
                each.subjects(),
                each.groups(),
                each.commands()))
        .toList();
  }
}
