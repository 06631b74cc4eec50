package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ObjectNames;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;

/** The point that an operator asks for. */
public sealed interface RestoreGoal {
  /** The newest cut with this label or an earlier one. */
  record Time(long millis) implements RestoreGoal {}

  /** The cut of one backup. */
  record Backup(String id) implements RestoreGoal {}

  /** The newest cut. */
  record NewestCut() implements RestoreGoal {}

  /** All that was archived, also after the newest cut. */
  record End() implements RestoreGoal {}

  /**
   * Reads {@code end}, a backup's id, or a time. A time must name its zone, because a guess could
   * be hours off.
   *
   * @throws IllegalArgumentException with a message for operators
   */
  static RestoreGoal parse(String text) {
    if (text.equals("end")) {
      return new End();
    }
    if (ObjectNames.BACKUP_ID.matcher(text).matches()) {
      return new Backup(text);
    }
    try {
      return new Time(OffsetDateTime.parse(text.replace(' ', 'T')).toInstant().toEpochMilli());
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new IllegalArgumentException(
          "'%s' is neither 'end', nor the id of a backup, nor a time with its zone, such as 2026-03-01T14:04:00Z or 2026-03-01T15:04+01:00"
              .formatted(text),
          e);
    }
  }
}
