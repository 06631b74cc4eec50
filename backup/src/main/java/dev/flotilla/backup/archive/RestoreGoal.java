package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.text.InvalidValueException;
import dev.flotilla.text.Times;
import java.time.Instant;

/** The point that an operator asks for. */
public sealed interface RestoreGoal {
  /** The newest cut at or before this time; see {@link CutTimes}. */
  record Time(long millis) implements RestoreGoal {}

  /** The newest cut with this label or an earlier one, whatever the command's clock showed. */
  record Label(long millis) implements RestoreGoal {}

  /** The cut of one backup. */
  record Backup(String id) implements RestoreGoal {}

  /** The newest cut. */
  record NewestCut() implements RestoreGoal {}

  /** All that was archived, also after the newest cut. */
  record End() implements RestoreGoal {}

  /**
   * Reads {@code end}, {@code latest}, a backup's id, or a time.
   *
   * @param now from which a time such as {@code -5m} counts
   * @throws IllegalArgumentException with a message for operators
   */
  static RestoreGoal parse(String text, Instant now) {
    String value = text.strip();
    if (value.equalsIgnoreCase("end")) {
      return new End();
    }
    if (value.equalsIgnoreCase("latest")) {
      return new NewestCut();
    }
    if (ObjectNames.BACKUP_ID.matcher(value).matches()) {
      return new Backup(value);
    }
    try {
      return new Time(Times.parse(value, now).toEpochMilli());
    } catch (InvalidValueException e) {
      throw new IllegalArgumentException(
          "expected latest, end, the id of a backup, or " + Times.FORM + ", " + e.found(), e);
    }
  }
}
