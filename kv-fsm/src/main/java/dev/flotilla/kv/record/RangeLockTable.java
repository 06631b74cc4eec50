package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory copy of a group's range locks. A lock that a move has copied here with its slot
 * belongs to the source group, and does not count. The others never overlap.
 */
public final class RangeLockTable {
  /** A lock, and where it is stored. */
  public record Held(int slot, Attempt attempt, RangeLockRecord lock) {
    public WaitDie priority() {
      return new WaitDie(lock.startMillis(), attempt);
    }

    /** Describes the lock to a request for the key. The number 0 exempts no later lock. */
    public KeyLock on(ByteString key, int keySlot, long expiresAtMillis) {
      SlotLock none = SlotLock.newBuilder().setSlot(keySlot).build();
      return new KeyLock(key, attempt, none, /* writes= */ false, expiresAtMillis);
    }
  }

  /** What is derived from the locks that count. No prefix in the map begins with another. */
  private record Index(
      List<Held> all, NavigableMap<ByteString, Held> byPrefix, long oldestGrant, long firstLease) {}

  private final IntPredicate owned;
  private final NavigableMap<byte[], Held> stored = new TreeMap<>(Arrays::compareUnsigned);
  private final RangeLockQueue queue = new RangeLockQueue();
  private Function<byte[], @Nullable DataRecord> records = _ -> null;

  /** Null after a change. A slot never changes its group while it stores a lock. */
  private @Nullable Index index;

  RangeLockTable(IntPredicate owned) {
    this.owned = owned;
  }

  void readRecordsFrom(Function<byte[], @Nullable DataRecord> source) {
    records = source;
  }

  void clear() {
    stored.clear();
    queue.clear();
    index = null;
  }

  void replace(byte[] recordKey, @Nullable RangeLockRecord after) {
    if (after == null) {
      stored.remove(recordKey);
    } else {
      stored.put(
          recordKey, new Held(KeyCodec.slotOf(recordKey), KeyCodec.attemptOf(recordKey), after));
    }
    index = null;
  }

  private Index index() {
    if (index == null) {
      List<Held> all = stored.values().stream().filter(held -> owned.test(held.slot)).toList();
      NavigableMap<ByteString, Held> byPrefix = new TreeMap<>(RangeOrder.BYTES);
      long oldestGrant = RangeLockRecord.NEVER;
      long firstLease = RangeLockRecord.NEVER;
      for (Held held : all) {
        oldestGrant = Math.min(oldestGrant, held.lock.lockedAtMillis());
        firstLease = Math.min(firstLease, held.lock.leaseUntilMillis());
        held.lock.patterns().forEach(pattern -> byPrefix.put(pattern.getPrefix(), held));
      }
      for (ByteString prefix : List.copyOf(byPrefix.keySet())) {
        if (byPrefix.lowerKey(prefix) instanceof ByteString outer && prefix.startsWith(outer)) {
          byPrefix.remove(prefix);
        }
      }
      index = new Index(all, byPrefix, oldestGrant, firstLease);
    }
    return index;
  }

  public RangeLockQueue queue() {
    return queue;
  }

  /** Returns the locks that count. */
  public List<Held> all() {
    return stored.isEmpty() ? List.of() : index().all;
  }

  /** Returns all stored locks, also those of slots that the group does not own. */
  public List<Held> allStored() {
    return List.copyOf(stored.values());
  }

  public @Nullable RangeLockRecord lock(int slot, Attempt attempt) {
    Held held = stored.isEmpty() ? null : stored.get(KeyCodec.rangeLock(slot, attempt));
    return held == null ? null : held.lock;
  }

  int preparedCount() {
    return stored.isEmpty()
        ? 0
        : (int) stored.values().stream().filter(held -> held.lock.isPrepared()).count();
  }

  /** Returns the lock that covers the key, or null. */
  public @Nullable Held covering(ByteString key) {
    Map.Entry<ByteString, Held> floor = stored.isEmpty() ? null : index().byPrefix.floorEntry(key);
    return floor != null && KeyPatterns.matches(floor.getValue().lock.patterns(), key)
        ? floor.getValue()
        : null;
  }

  /** Returns a lock that overlaps the patterns, or null. */
  public @Nullable Held overlapping(List<KeyPattern> patterns) {
    return all().stream()
        .filter(held -> KeyPatterns.overlap(held.lock.patterns(), patterns))
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns the lock that covers the key, as a lock without a write, or null. It has the key's
   * expiry if the holder sees the key, so that readers wait once the key is due.
   */
  @Nullable KeyLock findLock(int slot, ByteString key) {
    Held held = covering(key);
    if (held == null) {
      return null;
    }
    DataRecord record = held.lock.isGranted() ? records.apply(KeyCodec.dataKey(slot, key)) : null;
    boolean isSeen = record != null && record.isLive(held.lock.lockedAtMillis());
    return held.on(key, slot, record != null && isSeen ? record.expiresAtMillis() : 0);
  }

  /** Returns the time by which the key expires, which stands still under a granted lock. */
  public long timeOf(ByteString key, long nowMillis) {
    Held held = covering(key);
    return held == null ? nowMillis : Math.min(nowMillis, held.lock.lockedAtMillis());
  }

  /** Returns the time of the oldest grant, beyond which the expiry sweep must not go. */
  public long oldestGrantMillis() {
    return stored.isEmpty() ? RangeLockRecord.NEVER : index().oldestGrant;
  }

  public long firstLeaseEndMillis() {
    return stored.isEmpty() ? RangeLockRecord.NEVER : index().firstLease;
  }

  /** Notes that a request had to wait for a lock, which may be a range lock. */
  public void recordRefusal(KeyLock lock) {
    if (covering(lock.key()) instanceof Held held && held.attempt.equals(lock.attempt())) {
      queue.recordRefusal(held.attempt);
    }
  }
}
