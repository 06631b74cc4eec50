package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The changes that all simulated groups have made to the sharded keys (as opposed to etcd's keys),
 * in the order in which they were first applied. Reads, listings and watches are checked against
 * this history. Expirations are not recorded.
 */
public final class KeyHistory {
  /**
   * A change of one key.
   *
   * @param number the position among the changes of all keys, starting at 1
   * @param event the watch event, whose revision is the index in the group's log
   */
  public record Change(long number, int group, Event event) {
    public long index() {
      return event.getKv().getModRevision();
    }

    /** Returns the new value, or null for a delete. */
    public @Nullable ByteString value() {
      return event.getType() == Event.EventType.DELETE ? null : event.getKv().getValue();
    }
  }

  /**
   * Identifies a command by slot, client id and sequence number. The group is not included, because
   * deduplication state migrates with its slot.
   */
  record CommandId(int slot, long clientIdHigh, long clientIdLow, long seq) {}

  /** The first execution of a command, with which its retries are compared. */
  record Effect(int group, long index, Command command, CommandResult result) {}

  /**
   * The prefix of the keys whose changes are recorded. These keys do not expire, and no two puts
   * write the same value to one key.
   */
  public static final ByteString CHECKED_PREFIX = ByteString.copyFromUtf8("key-");

  /** The prefix of counters that are each incremented by only one request. */
  public static final ByteString INCREMENT_ONCE_PREFIX = ByteString.copyFromUtf8("once-");

  final Map<CommandId, Effect> effects = new HashMap<>();
  private final SortedMap<ByteString, List<Change>> byKey = new TreeMap<>(RangeOrder.BYTES);

  /**
   * The writes of committed two-phase transactions that their groups have prepared but not yet
   * applied, by key.
   */
  private final Map<ByteString, Change> unresolved = new HashMap<>();

  private final Set<String> puts = new HashSet<>();
  private final Set<ByteString> incremented = new HashSet<>();
  private long changeCount;

  /** Returns the number of the newest change. */
  public long changeCount() {
    return changeCount;
  }

  /** Returns the changes of each key with the prefix {@link #CHECKED_PREFIX}, oldest first. */
  public SortedMap<ByteString, List<Change>> byKey() {
    return Collections.unmodifiableSortedMap(byKey);
  }

  /**
   * Returns whether a counter with the prefix {@link #INCREMENT_ONCE_PREFIX} has been incremented.
   */
  public boolean wasIncremented(ByteString key) {
    return incremented.contains(key);
  }

  void add(int group, Event event, boolean isPut) {
    ByteString key = event.getKv().getKey();
    if (key.startsWith(INCREMENT_ONCE_PREFIX)) {
      incremented.add(key);
    }
    if (!key.startsWith(CHECKED_PREFIX)) {
      return;
    }
    String write = key.toStringUtf8() + "=" + event.getKv().getValue().toStringUtf8();
    if (isPut && !puts.add(write)) {
      throw new Violation("a request takes effect once", "g" + group + " has repeated " + write);
    }
    Change committed = unresolved.remove(key);
    long number = committed == null ? ++changeCount : committed.number();
    byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(new Change(number, group, event));
  }

  /**
   * Records a write whose transaction has committed. Reads and listings must reflect the write
   * immediately, whereas watchers see it only once it is {@linkplain #add applied}.
   */
  void addCommitted(Event event) {
    ByteString key = event.getKv().getKey();
    if (key.startsWith(CHECKED_PREFIX)) {
      byKey.computeIfAbsent(key, _ -> new ArrayList<>());
      unresolved.put(key, new Change(++changeCount, 0, event));
    }
  }

  /**
   * Checks a listing of all keys with the prefix {@link #CHECKED_PREFIX}. Each key's value or
   * absence must match the key's state at some moment since the listing began.
   *
   * @param since the {@link #changeCount} when the listing began
   */
  public void checkList(Map<ByteString, ByteString> listed, long since) {
    if (!byKey.keySet().containsAll(listed.keySet())) {
      throw new Violation("a list has the keys that exist", "it has a key that nobody wrote");
    }
    for (ByteString key : byKey.keySet()) {
      if (!hadValueSince(key, listed.get(key), since)) {
        throw listViolation(key, listed.get(key));
      }
    }
  }

  /**
   * Checks that the key had the value at some moment since the read began. Keys without the prefix
   * {@link #CHECKED_PREFIX} are ignored.
   */
  public void checkRead(ByteString key, @Nullable ByteString value, long since) {
    if (key.startsWith(CHECKED_PREFIX) && !hadValueSince(key, value, since)) {
      throw new Violation(
          "a read has all that was committed before it",
          key.toStringUtf8() + " is " + (value == null ? "absent" : value.toStringUtf8()));
    }
  }

  /**
   * Checks a read with bounded staleness.
   *
   * @param since the {@link #changeCount} at the oldest instant that the read may reflect
   */
  public void checkStaleRead(ByteString key, @Nullable ByteString value, long since) {
    if (!hadValueSince(key, value, since)) {
      throw new Violation("no read is older than the bound", key.toStringUtf8() + " is " + value);
    }
  }

  /**
   * Checks that the keys had all the given values simultaneously, at some moment since the read
   * began.
   */
  public void checkSnapshot(List<ByteString> keys, List<@Nullable ByteString> values, long since) {
    for (int i = 0; i < keys.size(); i++) {
      checkRead(keys.get(i), values.get(i), since);
    }
    for (long number = since; number <= changeCount; number++) {
      long changeNumber = number;
      if (IntStream.range(0, keys.size())
          .allMatch(i -> Objects.equals(valueAt(keys.get(i), changeNumber), values.get(i)))) {
        return;
      }
    }
    throw new Violation(
        "a read of several keys shows one instant",
        keys.stream().map(ByteString::toStringUtf8).toList() + " since change " + since);
  }

  private @Nullable ByteString valueAt(ByteString key, long number) {
    Change committed = unresolved.get(key);
    if (committed != null && committed.number() <= number) {
      return committed.value();
    }
    for (Change change : byKey.getOrDefault(key, List.of()).reversed()) {
      if (change.number() <= number) {
        return change.value();
      }
    }
    return null;
  }

  private boolean hadValueSince(ByteString key, @Nullable ByteString value, long since) {
    Change committed = unresolved.get(key);
    if (committed != null && committed.number() <= since) {
      return Objects.equals(committed.value(), value);
    }
    for (Change change : byKey.getOrDefault(key, List.of()).reversed()) {
      if (Objects.equals(change.value(), value)) {
        return true;
      }
      if (change.number() <= since) {
        return false;
      }
    }
    return value == null;
  }

  private static Violation listViolation(ByteString key, @Nullable ByteString value) {
    return new Violation(
        "a list has the keys that exist",
        key.toStringUtf8()
            + (value == null ? " is missing" : " is listed with " + value.toStringUtf8()));
  }
}
