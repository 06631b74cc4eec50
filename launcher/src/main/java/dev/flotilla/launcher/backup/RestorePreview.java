package dev.flotilla.launcher.backup;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.DamageFallback;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.CutTime;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The cut and generation that a restore without {@code --to} would select. The preview uses the
 * same selection code as the restore.
 *
 * @param document the preview for JSON output
 * @param damaged whether a missing or damaged object would prevent the restore
 */
record RestorePreview(String text, Map<String, @Nullable Object> document, boolean damaged) {

  static RestorePreview of(Archive archive, List<Generation> generations) throws IOException {
    try {
      // If a backup is damaged, the restore uses an earlier one whose log reaches the same cut.
      RestorePoint point = DamageFallback.previewNewest(archive, generations);
      String time = Instant.ofEpochMilli(CutTime.of(point.cut())).toString();
      String backup = point.backup().getId();
      // The notices warn the operator that this cut may not be the intended one.
      List<String> lines = new ArrayList<>(point.notices());
      lines.addFirst(
          "A restore without --to takes the cut %s of the generation %s."
              .formatted(time, point.generation()));
      return new RestorePreview(
          String.join(System.lineSeparator(), lines),
          Json.object("generation", point.generation(), "time", time, "backup", backup),
          /* damaged= */ false);
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.UNAVAILABLE) {
        throw e;
      }
      String refusal = BackupFailures.toSentence(String.valueOf(e.getMessage()));
      return new RestorePreview(
          "A restore without --to is refused. " + refusal,
          Json.object("refusal", refusal),
          e.isUnreadableObject());
    }
  }
}
