package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.RangeOrder;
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
 * What the commands of all groups have done to the sharded keys, in the order in which they were
 * first applied. Expiry is not in it.
 */
public final class KeyHistory {
  /**
   * @param number counts the changes of all keys, from 1
   * @param event its revision is the index in the group's log
   */
  public record Change(long number, int group, Event event) {
    public long index() {
      return event.getKv().getModRevision();
    }

    /** Null after a delete. */
    public @Nullable ByteString value() {
      return event.getType() == Event.EventType.DELETE ? null : event.getKv().getValue();
    }
  }

  /** Identifies a command. The group is no part of it, because sessions move with their slot. */
  record Caller(int slot, long high, long low, long seq) {}

  record Effect(int group, long index, Command command, CommandResult result) {}

  /** Keys with this prefix do not expire, and no two puts give one of them the same value. */
  public static final ByteString CHECKED = ByteString.copyFromUtf8("key-");

  /** Each counter with this prefix is added to by one request only. */
  public static final ByteString COUNTED_ONCE = ByteString.copyFromUtf8("once-");

  final Map<Caller, Effect> effects = new HashMap<>();
  private final SortedMap<ByteString, List<Change>> byKey = new TreeMap<>(RangeOrder.BYTES);

  /** Changes of transactions that have taken effect, and that still wait in their locks. */
  private final Map<ByteString, Change> unresolved = new HashMap<>();

  private final Set<String> puts = new HashSet<>();
  private final Set<ByteString> counted = new HashSet<>();
  private long count;

  /** The number of the newest change. */
  public long count() {
    return count;
  }

  /** The changes of each key with the prefix {@link #CHECKED}, oldest first. */
  public SortedMap<ByteString, List<Change>> byKey() {
    return Collections.unmodifiableSortedMap(byKey);
  }

  /** Whether a counter with the prefix {@link #COUNTED_ONCE} has been added to. */
  public boolean isCounted(ByteString key) {
    return counted.contains(key);
  }

  void add(int group, Event event, boolean isPut) {
    ByteString key = event.getKv().getKey();
    if (key.startsWith(COUNTED_ONCE)) {
      counted.add(key);
    }
    if (!key.startsWith(CHECKED)) {
      return;
    }
    String write = key.toStringUtf8() + "=" + event.getKv().getValue().toStringUtf8();
    if (isPut && !puts.add(write)) {
      throw new Violation("a request takes effect once", "g" + group + " has repeated " + write);
    }
    Change decided = unresolved.remove(key);
    long number = decided == null ? ++count : decided.number();
    byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(new Change(number, group, event));
  }

  /** A change counts for lists from now on. Watchers see it when it is {@linkplain #add added}. */
  void decided(Event event) {
    ByteString key = event.getKv().getKey();
    if (key.startsWith(CHECKED)) {
      byKey.computeIfAbsent(key, _ -> new ArrayList<>());
      unresolved.put(key, new Change(++count, 0, event));
    }
  }

  /**
   * Checks a list of all keys with the prefix {@link #CHECKED}: each key is in it, or is not, as it
   * was at some moment since the list began.
   *
   * @param since the {@link #count} when it began
   */
  public void checkList(Map<ByteString, ByteString> listed, long since) {
    if (!byKey.keySet().containsAll(listed.keySet())) {
      throw new Violation("a list has the keys that exist", "it has a key that nobody wrote");
    }
    for (ByteString key : byKey.keySet()) {
      if (!hasHad(key, listed.get(key), since)) {
        throw wrongList(key, listed.get(key));
      }
    }
  }

  /** Checks a read in the same way. Keys without the prefix {@link #CHECKED} pass. */
  public void checkRead(ByteString key, @Nullable ByteString value, long since) {
    if (key.startsWith(CHECKED) && !hasHad(key, value, since)) {
      throw new Violation(
          "a read has all that was committed before it",
          key.toStringUtf8() + " is " + (value == null ? "absent" : value.toStringUtf8()));
    }
  }

  /**
   * @param since the {@link #count} at the oldest instant that the read may show
   */
  public void checkStaleRead(ByteString key, @Nullable ByteString value, long since) {
    if (!hasHad(key, value, since)) {
      throw new Violation("no read is older than the bound", key.toStringUtf8() + " is " + value);
    }
  }

  /** Checks that the keys have had their values together, at some moment since the read began. */
  public void checkSnapshot(List<ByteString> keys, List<@Nullable ByteString> values, long since) {
    for (int i = 0; i < keys.size(); i++) {
      checkRead(keys.get(i), values.get(i), since);
    }
    for (long number = since; number <= count; number++) {
      long then = number;
      if (IntStream.range(0, keys.size())
          .allMatch(i -> Objects.equals(valueAt(keys.get(i), then), values.get(i)))) {
        return;
      }
    }
    throw new Violation(
        "a read of several keys shows one instant",
        keys.stream().map(ByteString::toStringUtf8).toList() + " since change " + since);
  }

  private @Nullable ByteString valueAt(ByteString key, long number) {
    Change decided = unresolved.get(key);
    if (decided != null && decided.number() <= number) {
      return decided.value();
    }
    for (Change change : byKey.getOrDefault(key, List.of()).reversed()) {
      if (change.number() <= number) {
        return change.value();
      }
    }
    return null;
  }

  private boolean hasHad(ByteString key, @Nullable ByteString value, long since) {
    Change decided = unresolved.get(key);
    if (decided != null && decided.number() <= since) {
      return Objects.equals(decided.value(), value);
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

  private static Violation wrongList(ByteString key, @Nullable ByteString value) {
    return new Violation(
        "a list has the keys that exist",
        key.toStringUtf8()
            + (value == null ? " is missing" : " is listed with " + value.toStringUtf8()));
  }
}
