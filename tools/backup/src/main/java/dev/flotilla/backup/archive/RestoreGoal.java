package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.common.text.InvalidValueException;
import dev.flotilla.common.text.Times;
import java.time.Instant;

/** The recovery target that an operator requests for a restore. Most goals select a cut. */
public sealed interface RestoreGoal {
  /** The newest cut at or before a wall-clock time; see {@link CutTimes}. */
  record Time(long millis) implements RestoreGoal {}

  /** The newest cut whose {@linkplain CutTimes label} is at most {@code millis}. */
  record Label(long millis) implements RestoreGoal {}

  /** The cut of one backup. */
  record Backup(String id) implements RestoreGoal {}

  record NewestCut() implements RestoreGoal {}

  /** The end of the archived log, including the entries after the newest cut. */
  record End() implements RestoreGoal {}

  /**
   * Parses {@code end}, {@code latest}, a backup's id, or a time.
   *
   * @param now the reference for a relative time such as {@code -5m}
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
          "expected latest, end, the id of a backup, or "
              + Times.EXPECTED_FORMAT
              + ", "
              + e.inputDescription(),
          e);
    }
  }
}
