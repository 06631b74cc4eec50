package dev.flotilla.control.cluster;

import dev.flotilla.proto.admin.v1.BackupStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A target of backups, for operators. The API serves this record as it is.
 *
 * @param continuous whether {@code backup run} should be writing to it
 * @param restorableAgeMillis null = nothing can be restored, or the age is not known
 * @param limitMillis the age at which it is late; null = no further backup is expected
 */
public record BackupTarget(
    String name,
    boolean continuous,
    boolean ageKnown,
    @Nullable Long restorableAgeMillis,
    @Nullable Long limitMillis,
    boolean late) {
  public static List<BackupTarget> in(ClusterView view) {
    return view.backup().map(BackupTarget::in).orElse(List.of());
  }

  public static List<BackupTarget> in(BackupStatus status) {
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
