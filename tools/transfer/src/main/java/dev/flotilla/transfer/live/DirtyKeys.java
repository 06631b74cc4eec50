package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.transfer.live.Findings.Omission;
import dev.flotilla.transfer.resp.DeltaSync;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tracks the keys of one shard whose copies may be stale, and repairs them by copying them again. A
 * key leaves the set once its copy is read back and equal, or is reported as not copied.
 */
final class DirtyKeys {
  /** The size up to which rewriting a whole key in a pipeline is cheaper than computing a delta. */
  private static final int MAX_SMALL_KEY_ELEMENTS = 1_000;

  /**
   * The number of attempts per change. A large key first gets a delta (only the differing
   * elements), which for a stream may compare only the entries after the copy's last one. The
   * second attempt is a delta that compares everything, and the third is a full copy.
   */
  private static final int MAX_ATTEMPTS = 3;

  /**
   * The delay before a large key's next repair, as a multiple of its last repair's duration. A key
   * that keeps changing thus takes at most a fifth of the time.
   */
  private static final int BACKOFF_FACTOR = 4;

  private static final long MIN_BACKOFF_COST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private record RepairState(boolean keepsOldEntries, int attempts) {}

  private record Backoff(long costNanos, long untilNanos) {}

  private final ShardCopy copy;

  private final LongSupplier nanoTime;
  private final Map<DatabaseKey, RepairState> keys = new LinkedHashMap<>();
  private final Map<DatabaseKey, Backoff> backoffs = new HashMap<>();
  private long checkedKeys;
  private long rewrittenKeys;

  DirtyKeys(ShardCopy copy, LongSupplier nanoTime) {
    this.copy = copy;
    this.nanoTime = nanoTime;
  }

  /**
   * Marks a key as dirty. {@code keepsOldEntries} means that a stream's existing entries are known
   * to be unchanged, apart from trimming.
   */
  void add(DatabaseKey key, boolean keepsOldEntries) {
    RepairState before = keys.get(key);
    keys.put(
        key, new RepairState(keepsOldEntries && (before == null || before.keepsOldEntries()), 0));
  }

  boolean isEmpty() {
    return keys.isEmpty();
  }

  boolean contains(DatabaseKey key) {
    return keys.containsKey(key);
  }

  int size() {
    return keys.size();
  }

  void clear() {
    keys.clear();
  }

  /** Returns the number of keys that {@link #repair} has read. */
  long checkedKeys() {
    return checkedKeys;
  }

  /** Returns how many repairs of large keys, or of streams with groups, found a difference. */
  long rewrittenKeys() {
    return rewrittenKeys;
  }

  /** Estimates the time needed to repair the large keys that have changed recently. */
  Duration costOfLargeKeys() {
    return Duration.ofNanos(backoffs.values().stream().mapToLong(Backoff::costNanos).sum());
  }

  Optional<DatabaseKey> slowestKey() {
    return backoffs.entrySet().stream()
        .max(Comparator.comparingLong(key -> key.getValue().costNanos()))
        .map(Map.Entry::getKey);
  }

  /**
   * Makes one repair attempt for each key.
   *
   * @param verifies whether to read the copies back, which is needless before a full comparison
   * @param ignoresBackoff whether to include the large keys whose backoff has not elapsed
   */
  void repair(Findings findings, boolean verifies, boolean ignoresBackoff)
      throws InterruptedException {
    long now = nanoTime.getAsLong();
    backoffs.values().removeIf(backoff -> ignoresBackoff || backoff.untilNanos() - now <= 0);
    List<DatabaseKey> due =
        keys.keySet().stream().filter(key -> !backoffs.containsKey(key)).toList();
    if (due.isEmpty()) {
      return;
    }
    SourceState state = copy.state();
    for (Map.Entry<Integer, List<ByteString>> database : DatabaseKey.byDatabase(due).entrySet()) {
      copy.inBatches(
          database.getValue(),
          names -> {
            repairBatch(database.getKey(), names, state, findings, verifies);
            return true;
          });
    }
  }

  private void repairBatch(
      int database, List<ByteString> names, SourceState state, Findings findings, boolean verifies)
      throws InterruptedException {
    Set<ByteString> large = new LinkedHashSet<>();
    Map<ByteString, String> problems =
        new HashMap<>(
            copy.write(
                database,
                names,
                verifies,
                key -> {
                  if (key.hasConsumerGroups() || key.size() > MAX_SMALL_KEY_ELEMENTS) {
                    large.add(key.name());
                  }
                  return large.contains(key.name());
                }));
    List<ByteString> written =
        names.stream()
            .filter(name -> !large.contains(name) && !problems.containsKey(name))
            .toList();

    Set<ByteString> differing =
        new HashSet<>(verifies ? copy.findDiffering(database, written) : List.of());
    for (ByteString name : large) {
      if (!repairLarge(new DatabaseKey(database, name), problems, verifies)) {
        differing.add(name);
      }
    }
    if (verifies) {
      // A hash's copy is inexact if the expiry times of its fields cannot be copied.
      copy.hashesLosingFieldExpiry(database, names, state).forEach(problems::putIfAbsent);
    }
    for (ByteString name : names) {
      DatabaseKey key = new DatabaseKey(database, name);
      int attempts = Objects.requireNonNull(keys.remove(key)).attempts() + 1;
      findings.omissions.remove(key);
      findings.targetOnlyKeys.remove(key);
      String problem = problems.get(name);
      if (problem != null) {
        findings.recordUncopied(key, new Omission(problem));
      } else if (verifies && differing.contains(name)) {
        if (attempts < MAX_ATTEMPTS) {
          keys.put(key, new RepairState(/* keepsOldEntries= */ true, attempts));
        } else {
          findings.recordUncopied(key, Omission.KEEPS_DIFFERING);
        }
      }
    }
    checkedKeys += names.size();
  }

  /** Repairs one large key, and returns false if its copy still differs. */
  private boolean repairLarge(DatabaseKey key, Map<ByteString, String> problems, boolean verifies)
      throws InterruptedException {
    long start = nanoTime.getAsLong();
    RepairState dirty = Objects.requireNonNull(keys.get(key));
    // FAILED means that the whole key must be copied, and DIFFERS that the copy still differs after
    // the delta.
    DeltaSync.Result result =
        dirty.attempts() == MAX_ATTEMPTS - 1
            ? DeltaSync.Result.FAILED
            : copy.writeDelta(key, dirty.keepsOldEntries() && dirty.attempts() == 0);
    rewrittenKeys += result == DeltaSync.Result.WAS_EQUAL ? 0 : 1;
    boolean isEqual = result != DeltaSync.Result.DIFFERS;
    if (result == DeltaSync.Result.FAILED) {
      problems.putAll(copy.write(key.database(), List.of(key.name()), verifies));
      isEqual = !verifies || copy.findDiffering(key.database(), List.of(key.name())).isEmpty();
    }
    long end = nanoTime.getAsLong();
    if (end - start > MIN_BACKOFF_COST_NANOS) {
      backoffs.put(key, new Backoff(end - start, end + BACKOFF_FACTOR * (end - start)));
    }
    return isEqual;
  }
}
