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
 * Computes the ages of a generation's backups from two clocks: the cluster's replicated clock, and
 * the local clock of the backup process. Each clock is compared with its own reading in the
 * backup's cut, and the smaller age is used. A single wrong clock therefore cannot expire a backup
 * early.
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
   * @param localMillis the local clock, or 0 if it was not recorded or the manifest is unreadable
   * @param position the index in the inventory, which lists backups in the order of addition
   */
  private record Reading(String id, long clusterMillis, long localMillis, int position) {}

  private final Map<String, Reading> readings = new HashMap<>();
  private final long clusterNowMillis;
  private final long localNowMillis;

  /** Both clocks must be read after the listing, so that no backup is newer than the readings. */
  RetentionClock(Generation generation, long clusterNowMillis, long localNowMillis) {
    this.clusterNowMillis = clusterNowMillis;
    this.localNowMillis = localNowMillis;
    Map<String, ArchivedCut> cuts = new HashMap<>();
    generation.backups().forEach(backup -> cuts.put(backup.getId(), backup.getCut()));
    List<String> inventoryOrder = generation.inventory().getBackupsList();
    for (String id : generation.backupIds()) {
      ArchivedCut cut = cuts.get(id);
      int position = inventoryOrder.indexOf(id);
      readings.put(
          id,
          new Reading(
              id,
              cut == null ? ObjectNames.millisOf(id) : cut.getMillis(),
              cut == null ? 0 : cut.getClockMillis(),
              position < 0 ? inventoryOrder.size() : position));
    }
  }

  /** Returns a backup's age in milliseconds, or 0 or less if a clock cannot determine it. */
  long age(String id) {
    Reading backup = reading(id);
    long clusterMillis =
        isFuture(backup.clusterMillis())
            ? nextReading(backup, Reading::clusterMillis, clusterNowMillis)
            : backup.clusterMillis();
    long localMillis = backup.localMillis();
    if (!hasValidLocalTime(backup)) {
      localMillis =
          Math.min(
              localMillis == 0 ? clusterMillis : localMillis,
              nextReading(backup, Reading::localMillis, localNowMillis));
    }
    return Math.min(clusterNowMillis - clusterMillis, localNowMillis - localMillis);
  }

  /** Returns whether {@code later} was definitely taken after {@code earlier}. */
  boolean isLater(String later, String earlier) {
    return isLater(reading(later), reading(earlier));
  }

  /**
   * Returns whether a cluster timestamp is in the future. The cluster's clock never goes back, so
   * such a timestamp comes from before the nodes' data was reset to an earlier copy.
   */
  boolean isFuture(long clusterMillis) {
    return clusterMillis > clusterNowMillis + TOLERANCE_MILLIS;
  }

  private boolean isLater(Reading later, Reading earlier) {
    if (isFuture(later.clusterMillis())) {
      return false;
    }
    boolean addedLater = later.position() > earlier.position();
    if (isFuture(earlier.clusterMillis())) {
      return addedLater && !isEarlierByLocalClock(later, earlier);
    }
    return later.id().compareTo(earlier.id()) > 0
        && (addedLater || !isEarlierByLocalClock(later, earlier));
  }

  private boolean isEarlierByLocalClock(Reading one, Reading other) {
    return hasValidLocalTime(one)
        && hasValidLocalTime(other)
        && one.localMillis() < other.localMillis();
  }

  private boolean hasValidLocalTime(Reading backup) {
    return backup.localMillis() > 0 && backup.localMillis() <= localNowMillis + TOLERANCE_MILLIS;
  }

  /** Returns a clock's lowest reading at any later backup, or {@code nowMillis} if lower. */
  private long nextReading(Reading backup, ToLongFunction<Reading> clock, long nowMillis) {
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
