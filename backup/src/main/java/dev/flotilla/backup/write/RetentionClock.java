package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;

/**
 * How old backups are. The group's time and the command's clock each measure that against their own
 * reading at the backup's cut, and the lesser age counts. So one wrong clock makes nothing older.
 *
 * <p>A reading that lies in the future was wrong. The backup is then as old as the next one taken.
 */
final class RetentionClock {
  /** A reading is in the future only if it is further ahead than small corrections explain. */
  private static final long TOLERANCE_MILLIS = 60_000;

  /**
   * @param clock 0 when it was not recorded, or the manifest cannot be read
   * @param position in the inventory, which has the order of entry
   */
  private record Reading(String id, long label, long clock, int position) {}

  private final Map<String, Reading> readings = new HashMap<>();
  private final long groupMillis;
  private final long clockMillis;

  /** Both clocks must have been read after the listing. */
  RetentionClock(Generation found, long groupMillis, long clockMillis) {
    this.groupMillis = groupMillis;
    this.clockMillis = clockMillis;
    Map<String, ArchivedCut> cuts = new HashMap<>();
    found.backups().forEach(backup -> cuts.put(backup.getId(), backup.getCut()));
    List<String> entered = found.inventory().getBackupsList();
    for (String id : found.backupIds()) {
      ArchivedCut cut = cuts.get(id);
      int position = entered.indexOf(id);
      readings.put(
          id,
          new Reading(
              id,
              cut == null ? ObjectNames.millisOf(id) : cut.getMillis(),
              cut == null ? 0 : cut.getClockMillis(),
              position < 0 ? entered.size() : position));
    }
  }

  /** In milliseconds; 0 or less when a clock cannot tell. */
  long age(String id) {
    Reading backup = reading(id);
    long label =
        isFuture(backup.label()) ? next(backup, Reading::label, groupMillis) : backup.label();
    long clock = backup.clock();
    if (!hasClock(backup)) {
      clock = Math.min(clock == 0 ? label : clock, next(backup, Reading::clock, clockMillis));
    }
    return Math.min(groupMillis - label, clockMillis - clock);
  }

  /** Whether one backup was certainly taken after another. */
  boolean isLater(String later, String earlier) {
    return isLater(reading(later), reading(earlier));
  }

  /** The group's time never goes back, so such a label is of a history that was abandoned. */
  boolean isFuture(long label) {
    return label > groupMillis + TOLERANCE_MILLIS;
  }

  private boolean isLater(Reading later, Reading earlier) {
    if (isFuture(later.label())) {
      return false;
    }
    boolean enteredLater = later.position() > earlier.position();
    if (isFuture(earlier.label())) {
      return enteredLater && !isEarlierByClock(later, earlier);
    }
    return later.id().compareTo(earlier.id()) > 0
        && (enteredLater || !isEarlierByClock(later, earlier));
  }

  private boolean isEarlierByClock(Reading one, Reading other) {
    return hasClock(one) && hasClock(other) && one.clock() < other.clock();
  }

  private boolean hasClock(Reading backup) {
    return backup.clock() > 0 && backup.clock() <= clockMillis + TOLERANCE_MILLIS;
  }

  /** The least that a clock showed at a later backup, or now. */
  private long next(Reading backup, ToLongFunction<Reading> clock, long nowMillis) {
    return readings.values().stream()
        .filter(other -> isLater(other, backup))
        .mapToLong(clock)
        .filter(millis -> millis > 0)
        .reduce(nowMillis, Math::min);
  }

  private Reading reading(String id) {
    return Objects.requireNonNull(readings.get(id));
  }
}
