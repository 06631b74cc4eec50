package dev.flotilla.control.cluster;

import dev.flotilla.proto.admin.v1.BackupStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a backup target (storage location), as shown to operators. The HTTP API serializes
 * this record directly.
 *
 * @param continuous whether the backup service ({@code backup run}) is expected to be writing to
 *     the target
 * @param restorableAgeMillis the age of the newest restorable point, or null if nothing can be
 *     restored or the age is unknown
 * @param limitMillis the age at which the target is reported as late, or null if no further backup
 *     is expected
 */
public record BackupTarget(
    String name,
    boolean continuous,
    boolean ageKnown,
    @Nullable Long restorableAgeMillis,
    @Nullable Long limitMillis,
    boolean late) {
  public static List<BackupTarget> listFrom(ClusterView view) {
    return view.backup().map(BackupTarget::listFrom).orElse(List.of());
  }

  public static List<BackupTarget> listFrom(BackupStatus status) {
    return status.getTargetsList().stream()
        .map(target ->
            new BackupTarget(
                target.getName(),
                target.getContinuous(),
                !status.getAgesUnknown(),
                target.hasRestorableAgeMillis() ? target.getRestorableAgeMillis() : null,
                target.getLimitMillis() == 0 ? null : target.getLimitMillis(),
                target.getLate()))
        .toList();
  }
}
