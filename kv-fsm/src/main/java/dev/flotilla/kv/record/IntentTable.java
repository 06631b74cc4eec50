package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the {@linkplain IntentRecord write intents} of large transactions. The table keeps the
 * {@link IntentHeader}s in memory, and reads the intents from storage.
 */
public final class IntentTable {
  private final ReplicatedState state;
  private final Map<Integer, Map<Attempt, IntentHeader>> bySlot = new LinkedHashMap<>();

  /** Spares a search of every header for keys that are far from an attempt's own. */
  private final Map<Attempt, Span> spans = new LinkedHashMap<>();

  private int count;

  /** The bounds of one attempt's intents. */
  private static final class Span {
    @Nullable KeyInterval keys;
    int headers;

    /** The intents that came with a restart or a move, and may lie outside the bounds. */
    long unknownIntents;
  }

  IntentTable(ReplicatedState state) {
    this.state = state;
    // Attempt.hashCode needs it, and all replicas would stall to load it at the first large
    // command.
    var _ = Attempt.getDescriptor();
  }

  void clear() {
    bySlot.clear();
    spans.clear();
    count = 0;
  }

  void replaceHeader(byte[] recordKey, @Nullable IntentHeader after) {
    int slot = KeyCodec.slotOf(recordKey);
    Attempt attempt = KeyCodec.attemptOf(recordKey);
    Map<Attempt, IntentHeader> headers =
        bySlot.computeIfAbsent(slot, _ -> LinkedHashMap.newLinkedHashMap(1));
    IntentHeader before = after == null ? headers.remove(attempt) : headers.put(attempt, after);
    int added = (after == null ? 0 : after.intents()) - (before == null ? 0 : before.intents());
    count += added;
    Span span = spans.computeIfAbsent(attempt, _ -> new Span());
    span.unknownIntents += Math.max(0, added);
    span.headers += (after == null ? 0 : 1) - (before == null ? 0 : 1);
    if (span.headers == 0) {
      spans.remove(attempt);
    }
    if (headers.isEmpty()) {
      bySlot.remove(slot);
    }
  }

  /** Notes the key of a new intent, which the caller then counts in its header. */
  public void addToSpan(Attempt attempt, ByteString key) {
    Span span = spans.computeIfAbsent(attempt, _ -> new Span());
    span.unknownIntents--;
    if (span.keys == null || !span.keys.contains(key)) {
      // The key of a command would keep all of it in memory.
      KeyInterval added = KeyInterval.ofKey(ByteString.copyFrom(key.asReadOnlyByteBuffer()));
      span.keys = span.keys == null ? added : span.keys.span(added);
    }
  }

  /** Returns false only if the range has no intent. */
  boolean mayHaveAnyIn(KeyInterval range) {
    return spans.values().stream()
        .anyMatch(span ->
            span.unknownIntents > 0
                || (span.keys != null && !span.keys.intersect(range).isEmpty()));
  }

  public int count() {
    return count;
  }

  private Map<Attempt, IntentHeader> headers(int slot) {
    return bySlot.isEmpty() ? Map.of() : bySlot.getOrDefault(slot, Map.of());
  }

  public @Nullable IntentHeader header(int slot, Attempt attempt) {
    return headers(slot).get(attempt);
  }

  public @Nullable IntentRecord get(int slot, Attempt attempt, ByteString key) {
    byte[] stored = state.get(KeyCodec.intent(slot, attempt, key));
    return stored == null ? null : IntentRecord.parse(stored);
  }

  /**
   * Returns the key's intent as a lock with its header's lock number, or null if there is none. A
   * key in a slot that the group serves has at most one intent.
   */
  public @Nullable KeyLock findLock(int slot, ByteString key) {
    for (Map.Entry<Attempt, IntentHeader> header : headers(slot).entrySet()) {
      IntentRecord intent = get(slot, header.getKey(), key);
      if (intent != null) {
        SlotLock lock =
            SlotLock.newBuilder().setSlot(slot).setNumber(header.getValue().lockNumber()).build();
        return new KeyLock(
            key, header.getKey(), lock, intent.entry().writes(), intent.entry().expiresAtMillis());
      }
    }
    return null;
  }

  /** Returns whether the key has both a TTL and an intent. A locked key does not expire. */
  public boolean suspendsExpiry(int slot, ByteString key) {
    KeyLock lock = findLock(slot, key);
    return lock != null && lock.expiresAtMillis() != 0;
  }

  /** Visits an attempt's intents in a slot, from a key on. */
  public void scan(int slot, Attempt attempt, ByteString from, KvEngine.Visitor visitor) {
    state.scanWithinPrefix(
        KeyCodec.intent(slot, attempt, from), KeyCodec.afterIntents(slot, attempt), visitor);
  }

  /**
   * Returns the lock of the first key in a range that a large transaction is about to write, or
   * null if there is none.
   *
   * @param end the exclusive upper bound, or null for none
   * @param present the existing keys of the range, in order. Keys that intents are about to create
   *     ("pending keys") are found in a separate index
   */
  public @Nullable KeyLock firstWriteLock(
      ByteString start, @Nullable ByteString end, List<ByteString> present, IntPredicate served) {
    if (bySlot.isEmpty()) {
      return null;
    }
    List<ByteString> created = new ArrayList<>(1);
    state.scanWithinPrefix(
        KeyCodec.pendingKey(start),
        end == null ? null : KeyCodec.pendingKey(end),
        (indexKey, _) -> {
          ByteString key = KeyCodec.keyOfPending(indexKey);
          if (served.test(Slots.of(key))) {
            created.add(key);
          }
          return created.isEmpty();
        });
    for (ByteString key : present) {
      if (!created.isEmpty() && RangeOrder.BYTES.compare(key, created.getFirst()) >= 0) {
        break;
      }
      int slot = Slots.of(key);
      KeyLock lock = served.test(slot) ? findLock(slot, key) : null;
      if (lock != null && lock.writes()) {
        return lock;
      }
    }
    return created.isEmpty() ? null : findLock(Slots.of(created.getFirst()), created.getFirst());
  }

  /** Returns the lock of any intent in a range of one slot, or null. */
  public @Nullable KeyLock findAnyLock(int slot, KeyInterval range) {
    List<ByteString> first = new ArrayList<>();
    for (Attempt attempt : headers(slot).keySet()) {
      scan(
          slot,
          attempt,
          range.start(),
          (key, _) -> {
            first.add(KeyCodec.keyOfIntent(key));
            return false;
          });
    }
    return first.stream()
        .filter(range::contains)
        .findFirst()
        .map(key -> findLock(slot, key))
        .orElse(null);
  }

  /**
   * Returns the time of the first pending write of each header in the given slots whose writes
   * affect the Redis database with this number.
   */
  public LongStream writtenAtMillis(int database, IntPredicate slots) {
    return bySlot.entrySet().stream()
        .filter(slot -> slots.test(slot.getKey()))
        .flatMap(slot -> slot.getValue().values().stream())
        .filter(header -> (header.databases() >> database & 1) != 0)
        .mapToLong(IntentHeader::writtenAtMillis)
        .filter(millis -> millis != 0);
  }
}
