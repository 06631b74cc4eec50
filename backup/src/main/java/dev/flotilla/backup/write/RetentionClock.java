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
 * Computes the ages of the backups in a generation (timeline of the cluster) from two clocks: the
 * cluster's, and the local clock of the backup process. Each clock is compared with its own reading
 * at the time of the backup, and the smaller age is used. A single wrong clock therefore cannot
 * expire a backup early.
 *
 * <p>A reading in the future must have been wrong. Such a backup is considered as old as the next
 * backup taken.
 */
final class RetentionClock {
  /** A reading is in the future only if it is further ahead than small corrections explain. */
  private static final long TOLERANCE_MILLIS = 60_000;

  /**
   * The clock readings of one backup.
   *
   * @param label the cluster's clock
   * @param clock the local clock, or 0 if it was not recorded or the manifest is unreadable
   * @param position the index in the inventory, which lists backups in the order in which they were
   *     added
   */
  private record Reading(String id, long label, long clock, int position) {}

  private final Map<String, Reading> readings = new HashMap<>();
  private final long groupMillis;
  private final long clockMillis;

  /** Creates an instance. Both clocks must have been read after the generation was listed. */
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

  /** Returns a backup's age in milliseconds, or 0 or less if a clock cannot determine it. */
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

  /** Returns whether {@code later} was definitely taken after {@code earlier}. */
  boolean isLater(String later, String earlier) {
    return isLater(reading(later), reading(earlier));
  }

  /**
   * Returns whether a cluster timestamp is in the future. The cluster's clock never goes back, so
   * such a timestamp comes from a history that was rolled back.
   */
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

  /**
   * Returns the lowest reading of a clock at any later backup, or {@code nowMillis} if that is
   * lower.
   */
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
