package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.kv.engine.HashedKey;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory table of a group's transaction locks and commit decisions, without the values of
 * pending writes. The table mirrors the stored records, so it includes slots that are migrating in
 * or out. It has an entry for each key that an ordinary transaction has locked, but only the {@link
 * IntentHeader}s of a large transaction.
 */
public final class LockTable {
  private static final Comparator<KeyLock> BY_KEY =
      Comparator.comparing(KeyLock::key, RangeOrder.BYTES)
          .thenComparingLong(lock -> lock.lock().getNumber());

  private static final Comparator<KeyLock> BY_SLOT =
      Comparator.comparingInt(lock -> lock.lock().getSlot());

  private static final Comparator<Locks> BY_AGE = Comparator.comparingLong(Locks::preparedAtMillis);

  /**
   * The in-memory metadata of one {@link LockRecord}, {@link IntentHeader}, {@link FlushLock} or
   * prepared {@link RangeLockRecord}.
   *
   * @param lock the slot and the lock number, which is the slot's revision when the locks were
   *     taken
   */
  public record Locks(byte[] recordKey, SlotLock lock, long preparedAtMillis) {
    public boolean isIntentHeader() {
      return RecordKind.of(recordKey) == RecordKind.INTENT_HEADER;
    }
  }

  /**
   * The in-memory form of a {@link PreparedRecord}, whose locks are in the order of their slots.
   */
  public record Prepared(Attempt attempt, long preparedAtMillis, List<KeyLock> locks) {
    private Locks asLocks(KeyLock lock) {
      return new Locks(
          KeyCodec.locks(lock.lock().getSlot(), attempt), lock.lock(), preparedAtMillis);
    }

    private @Nullable Locks find(int slot) {
      KeyLock sought = bound(ByteString.EMPTY, SlotLock.newBuilder().setSlot(slot).build());
      int at = Collections.binarySearch(locks, sought, BY_SLOT);
      return at < 0 ? null : asLocks(locks.get(at));
    }
  }

  /** By record key and oldest first. */
  private final SequencedMap<HashedKey, Prepared> prepared = new LinkedHashMap<>();

  /** The slots that store a lock record or a header of their own. */
  private final BitSet lockedSlots = new BitSet();

  /** The number of a locked slot's {@link Locks} beyond the first, if there are any. */
  private final Map<Integer, Integer> furtherLocks = new HashMap<>();

  /**
   * The locks on each key, oldest first. A key can have several, because a slot migration may
   * import its new lock before deleting the old one.
   */
  private final Map<ByteString, List<KeyLock>> keys = new HashMap<>();

  /**
   * The locks in key order, or null. The set is maintained only while key listings use it, because
   * it accounts for a twelfth of a transaction's cost.
   */
  private @Nullable NavigableSet<KeyLock> ordered;

  /** The further changes after which maintaining the sorted set costs as much as a rebuild. */
  private int orderedUpdatesLeft;

  private int lockedKeys;

  // By record key, and oldest first while isByAge is set.
  private final SequencedMap<HashedKey, Locks> ordinary = new LinkedHashMap<>();
  private final SequencedMap<HashedKey, Locks> headers = new LinkedHashMap<>();

  /** Whether no load, migration or split has put an old lock behind a younger one. */
  private boolean isByAge = true;

  /** The result of {@link #locks}, or null after a change. */
  private @Nullable NavigableMap<byte[], Locks> sorted;

  private final NavigableMap<byte[], DecisionRecord> decisions =
      new TreeMap<>(Arrays::compareUnsigned);
  private final ReplicatedState state;
  private final IntentTable intents;
  private final FlushTable flushes;
  private final RangeLockTable ranges;
  private final MarkTable marks = new MarkTable();
  private long keyBytes;

  public LockTable(ReplicatedState state, IntPredicate ownedSlots) {
    this.flushes = new FlushTable(state, ownedSlots);
    this.ranges = new RangeLockTable(ownedSlots);
    this.state = state;
    this.intents = new IntentTable(state);
  }

  public IntentTable intents() {
    return intents;
  }

  public FlushTable flushes() {
    return flushes;
  }

  public RangeLockTable ranges() {
    return ranges;
  }

  public MarkTable marks() {
    return marks;
  }

  /** Rebuilds the table from the stored index of locks and decisions. */
  public void load() {
    intents.clear();
    flushes.load();
    ranges.clear();
    marks.clear();
    lockedSlots.clear();
    keys.clear();
    ordered = null;
    lockedKeys = 0;
    furtherLocks.clear();
    prepared.clear();
    ordinary.clear();
    headers.clear();
    sorted = null;
    decisions.clear();
    keyBytes = 0;
    List<byte[]> recordKeys = new ArrayList<>();
    state.scanWithinPrefix(
        RecordKeys.allocateWithPrefix(KeyCodec.TXN_INDEX, 0),
        (indexKey, _) -> recordKeys.add(KeyCodec.recordOf(indexKey)));
    for (byte[] key : recordKeys) {
      byte[] stored = state.get(key);
      if (stored == null) {
        throw new IllegalStateException("the index names a lock or a decision that is not there");
      }
      RecordKind kind = RecordKind.of(key);
      kind.updateLockTable(key, null, kind.parse(stored), this);
    }
    state.scanWithinPrefix(
        RecordKeys.allocateWithPrefix(KeyCodec.PREPARED, 0),
        (key, value) -> {
          addPrepared(key, PreparedRecord.parse(value));
          return true;
        });
    prepared.values().stream()
        .sorted(Comparator.comparingLong(Prepared::preparedAtMillis))
        .toList()
        .forEach(each -> prepared.putLast(new HashedKey(KeyCodec.prepared(each.attempt)), each));
  }

  void addPrepared(byte[] recordKey, PreparedRecord record) {
    Attempt attempt = KeyCodec.attemptOf(recordKey);
    List<KeyLock> added = new ArrayList<>(record.bySlot().size());
    record
        .bySlot()
        .forEach((slot, locks) -> {
          SlotLock lock = SlotLock.newBuilder().setSlot(slot).setNumber(locks.number()).build();
          for (LockRecord.Entry entry : locks.entries()) {
            added.add(add(entry, attempt, lock));
          }
        });
    prepared.put(new HashedKey(recordKey), new Prepared(attempt, record.preparedAtMillis(), added));
    sorted = null;
  }

  /** Returns false if there is no such record. */
  boolean removePrepared(byte[] recordKey) {
    Prepared old = prepared.remove(new HashedKey(recordKey));
    if (old != null) {
      old.locks.forEach(lock -> remove(lock.key(), lock.lock()));
      sorted = null;
    }
    return old != null;
  }

  public boolean hasPrepared(Attempt attempt) {
    return prepared.containsKey(new HashedKey(KeyCodec.prepared(attempt)));
  }

  /** Returns a copy of the list of all {@link PreparedRecord}s, oldest first. */
  public List<Prepared> prepared() {
    return List.copyOf(prepared.values());
  }

  void replaceLocks(byte[] recordKey, @Nullable LockRecord before, @Nullable LockRecord after) {
    if (before != null) {
      Locks old = Objects.requireNonNull(unlist(recordKey));
      for (LockRecord.Entry entry : before.entries()) {
        remove(entry.key(), old.lock);
      }
    }
    if (after != null) {
      SlotLock lock = list(recordKey, after.number(), after.preparedAtMillis());
      Attempt attempt = KeyCodec.attemptOf(recordKey);
      for (LockRecord.Entry entry : after.entries()) {
        var _ = add(entry, attempt, lock);
      }
    }
  }

  void replaceHeader(byte[] recordKey, @Nullable IntentHeader after) {
    intents.replaceHeader(recordKey, after);
    if (after == null) {
      var _ = unlist(recordKey);
    } else {
      var _ = list(recordKey, after.lockNumber(), after.createdAtMillis());
    }
  }

  void replaceFlushLock(byte[] recordKey, @Nullable FlushLock after) {
    flushes.replaceLock(recordKey, after);
    var _ = unlist(recordKey);
    if (after != null) {
      var _ = list(recordKey, after.number(), after.preparedAtMillis());
    }
  }

  /** Lists only a prepared lock for the resolver, because the group itself ends a lease. */
  void replaceRangeLock(byte[] recordKey, @Nullable RangeLockRecord after) {
    ranges.replace(recordKey, after);
    var _ = unlist(recordKey);
    if (after != null && after.isPrepared()) {
      var _ = list(recordKey, after.number(), after.createdAtMillis());
    }
  }

  private @Nullable Locks unlist(byte[] recordKey) {
    Locks old = tableOf(recordKey).remove(new HashedKey(recordKey));
    if (old != null) {
      int slot = old.lock.getSlot();
      lockedSlots.set(slot, furtherLocks.containsKey(slot));
      furtherLocks.computeIfPresent(slot, (_, count) -> count == 1 ? null : count - 1);
      sorted = null;
    }
    return old;
  }

  private SlotLock list(byte[] recordKey, long number, long sinceMillis) {
    int slot = KeyCodec.slotOf(recordKey);
    SlotLock lock = SlotLock.newBuilder().setSlot(slot).setNumber(number).build();
    Locks added = new Locks(recordKey, lock, sinceMillis);
    Map.Entry<HashedKey, Locks> last = tableOf(recordKey).lastEntry();
    if (tableOf(recordKey).put(new HashedKey(recordKey), added) == null) {
      isByAge &= last == null || last.getValue().preparedAtMillis <= sinceMillis;
      if (lockedSlots.get(slot)) {
        furtherLocks.merge(slot, 1, Integer::sum);
      }
    }
    lockedSlots.set(slot);
    sorted = null;
    return lock;
  }

  private SequencedMap<HashedKey, Locks> tableOf(byte[] recordKey) {
    return RecordKind.of(recordKey) == RecordKind.INTENT_HEADER ? headers : ordinary;
  }

  private KeyLock add(LockRecord.Entry entry, Attempt attempt, SlotLock slotLock) {
    // The key of a command would keep all of it in memory, with its values.
    ByteString key = UnsafeByteOperations.unsafeWrap(entry.key().toByteArray());
    KeyLock lock = new KeyLock(key, attempt, slotLock, entry.writes(), entry.expiresAtMillis());
    lockedKeys++;
    keyBytes += key.size();
    updateOrdered(set -> set.add(lock));
    keys.merge(
        lock.key(),
        List.of(lock),
        (held, added) -> Stream.concat(held.stream(), added.stream()).sorted(BY_KEY).toList());
    return lock;
  }

  private void remove(ByteString key, SlotLock lock) {
    lockedKeys--;
    keyBytes -= key.size();
    List<KeyLock> held = Objects.requireNonNull(keys.remove(key));
    int index = held.size() == 1 ? 0 : held.stream().map(KeyLock::lock).toList().indexOf(lock);
    updateOrdered(set -> set.remove(held.get(index)));
    if (held.size() > 1) {
      List<KeyLock> others = new ArrayList<>(held);
      others.remove(index);
      keys.put(key, others);
    }
  }

  private void updateOrdered(Consumer<NavigableSet<KeyLock>> change) {
    if (ordered != null && orderedUpdatesLeft-- > 0) {
      change.accept(ordered);
    } else {
      ordered = null;
    }
  }

  void replaceDecision(byte[] recordKey, @Nullable DecisionRecord after) {
    if (after == null) {
      decisions.remove(recordKey);
    } else {
      decisions.put(recordKey, after);
    }
  }

  /** Returns the key's lock, or null. In a group without locks, this costs only a bit test. */
  public @Nullable KeyLock findLock(int slot, ByteString key) {
    KeyLock lock = findLockExceptRanges(slot, key);
    return lock != null ? lock : ranges.findLock(slot, key);
  }

  /** Returns whether the slot has a lock record or a header of its own. */
  public boolean storesLocks(int slot) {
    return lockedSlots.get(slot);
  }

  private boolean mayHaveLocks(int slot) {
    return lockedSlots.get(slot) || !prepared.isEmpty();
  }

  public @Nullable KeyLock findLockExceptRanges(int slot, ByteString key) {
    if (!mayHaveLocks(slot)) {
      return flushes.findLock(key);
    }
    List<KeyLock> held = keys.get(key);
    KeyLock own = held == null ? intents.findLock(slot, key) : held.getFirst();
    // A flush cannot commit while the key has a lock of its own.
    return own != null ? own : flushes.findLock(key);
  }

  /**
   * Returns any lock or intent on a key of the range in the given slots, or null.
   *
   * @param filter the keys whose ordinary locks count. All intents count, as they are too many to
   *     search
   */
  public @Nullable KeyLock findAnyLock(
      KeyInterval range, Predicate<ByteString> filter, IntPredicate slots) {
    for (KeyLock lock : locksFrom(range.start())) {
      if (!range.contains(lock.key())) {
        break;
      }
      if (slots.test(lock.lock().getSlot()) && filter.test(lock.key())) {
        return lock;
      }
    }
    if (!intents.mayHaveAnyIn(range)) {
      return null;
    }
    for (Locks held : locks().values()) {
      int slot = held.lock().getSlot();
      if (held.isIntentHeader()
          && slots.test(slot)
          && intents.findAnyLock(slot, range) instanceof KeyLock intent) {
        return intent;
      }
    }
    return null;
  }

  /** Returns when the attempt of a lock or an intent locked that slot, or empty if it has left. */
  public OptionalLong takenAtMillis(KeyLock lock) {
    int slot = lock.lock().getSlot();
    Locks held = findOrdinary(slot, lock.attempt());
    held = held != null ? held : find(KeyCodec.intentHeader(slot, lock.attempt()));
    return held == null ? OptionalLong.empty() : OptionalLong.of(held.preparedAtMillis());
  }

  public boolean hasOrdinaryLock(ByteString key) {
    return keys.containsKey(key);
  }

  /** Returns whether a lock keeps the key from expiring. */
  boolean suspendsExpiry(byte[] dataKey) {
    int slot = KeyCodec.slotOf(dataKey);
    return mayHaveLocks(slot)
        && (hasOrdinaryLock(KeyCodec.userKey(dataKey))
            || intents.suspendsExpiry(slot, KeyCodec.userKey(dataKey)));
  }

  /** Returns whether a transaction that may write the key locked it before it expired. */
  public boolean wasLockedBeforeExpiry(int slot, ByteString key) {
    List<KeyLock> held = keys.get(key);
    if (held == null) {
      return lockedSlots.get(slot) && intents.suspendsExpiry(slot, key);
    }
    Locks locks = Objects.requireNonNull(findOrdinary(slot, held.getFirst().attempt()));
    return held.getFirst().writes() && !held.getFirst().isPastExpiry(locks.preparedAtMillis());
  }

  /** Returns the ordinary locks on the given key and all greater keys, in key order. */
  public Collection<KeyLock> locksFrom(ByteString key) {
    if (ordered == null) {
      ordered = new TreeSet<>(BY_KEY);
      keys.values().forEach(ordered::addAll);
    }
    orderedUpdatesLeft = lockedKeys;
    return ordered.tailSet(bound(key, SlotLock.getDefaultInstance()), true);
  }

  private static KeyLock bound(ByteString key, SlotLock lock) {
    return new KeyLock(key, Attempt.getDefaultInstance(), lock, /* writes= */ false, 0);
  }

  /** Returns an ordinary transaction's locks in a slot, whichever record stores them, or null. */
  public @Nullable Locks findOrdinary(int slot, Attempt attempt) {
    Prepared inOne = prepared.get(new HashedKey(KeyCodec.prepared(attempt)));
    Locks found = inOne == null ? null : inOne.find(slot);
    return found != null ? found : find(KeyCodec.locks(slot, attempt));
  }

  /** Returns the metadata of a record that a slot stores, or null. */
  public @Nullable Locks find(byte[] recordKey) {
    return lockedSlots.get(KeyCodec.slotOf(recordKey))
        ? tableOf(recordKey).get(new HashedKey(recordKey))
        : null;
  }

  /**
   * Returns a sorted copy of the lock records and headers, which the caller must not modify. A
   * {@link PreparedRecord} appears as the lock records that it stands for.
   */
  public NavigableMap<byte[], Locks> locks() {
    if (sorted == null) {
      NavigableMap<byte[], Locks> all = new TreeMap<>(Arrays::compareUnsigned);
      Stream.concat(ordinary.values().stream(), headers.values().stream())
          .forEach(each -> all.put(each.recordKey, each));
      for (Prepared inOne : prepared.values()) {
        inOne.locks.stream().map(inOne::asLocks).forEach(each -> all.put(each.recordKey, each));
      }
      sorted = all;
    }
    return sorted;
  }

  /** Returns the commit decisions by record key. The caller must not modify the map. */
  public NavigableMap<byte[], DecisionRecord> decisions() {
    return decisions;
  }

  public int lockedKeys() {
    return lockedKeys + intents.count() + flushes.lockCount() + ranges.preparedCount();
  }

  /** Returns the number of keys locked by ordinary transactions. */
  public int lockedKeysExcludingIntents() {
    return lockedKeys;
  }

  public long lockedKeyBytes() {
    return keyBytes;
  }

  /** Returns when the oldest lock in the given slots was taken, or 0 if there is none. */
  public long oldestMillis(IntPredicate slots) {
    return earlier(oldestOrdinaryMillis(slots), oldestMillis(headers, slots));
  }

  private static long earlier(long oneMillis, long otherMillis) {
    return oneMillis == 0 || otherMillis == 0
        ? oneMillis + otherMillis
        : Math.min(oneMillis, otherMillis);
  }

  /** Like {@link #oldestMillis(IntPredicate)}, without large transactions. */
  public long oldestOrdinaryMillis(IntPredicate slots) {
    // A prepared record has only slots that the group serves.
    return earlier(
        oldestMillis(ordinary, slots),
        prepared.isEmpty() ? 0 : prepared.firstEntry().getValue().preparedAtMillis);
  }

  private long oldestMillis(Map<HashedKey, Locks> table, IntPredicate slots) {
    if (!isByAge) {
      for (Map<HashedKey, Locks> unsorted : List.of(ordinary, headers)) {
        List<Locks> all = unsorted.values().stream().sorted(BY_AGE).toList();
        unsorted.clear();
        all.forEach(each -> unsorted.put(new HashedKey(each.recordKey), each));
      }
      isByAge = true;
    }
    for (Locks held : table.values()) {
      if (slots.test(held.lock.getSlot())) {
        return held.preparedAtMillis;
      }
    }
    return 0;
  }
}
