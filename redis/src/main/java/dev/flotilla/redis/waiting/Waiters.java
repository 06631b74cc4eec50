package dev.flotilla.redis.waiting;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.operation.ValueTypes;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyType.Wakes;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The blocked commands of one balancer, kept in per-key wait queues and woken when their keys
 * change. A <i>ticket</i> is a sequence number that orders command arrivals, reruns and key
 * changes. This class is confined to the engine loop (the one event loop that owns the state shared
 * by all Redis connections).
 */
public final class Waiters {
  /**
   * The longest timeout that is scheduled. Longer ones would overflow the timer, and are treated as
   * infinite.
   */
  private static final long MAX_TIMEOUT_MILLIS = TimeUnit.DAYS.toMillis(10_000);

  private static final int RECENT_KEYS = 4096;

  private final TaskLoop loop;
  private final StandingWatch watch;

  /** The wait queues of each stored key. */
  private final Map<ByteString, Map<WaitingLine.Key, WaitingLine>> lines = new LinkedHashMap<>();

  /**
   * The ticket of the latest change, indexed by key hash. A command that is about to block uses it
   * to detect a change since its read, without reading again.
   */
  private final long[] recent = new long[RECENT_KEYS];

  /**
   * The counterpart of {@link #recent} for changes that add no element but may remove a consumer
   * group.
   */
  private final long[] recentOthers = new long[RECENT_KEYS];

  private final Map<Wait, WaitingGroup> groups = new LinkedHashMap<>();
  private final NavigableSet<Waiter> woken = new TreeSet<>(WaitingGroup.BY_ARRIVAL);
  private long changes;

  /** The ticket up to which the watch may have missed changes. */
  private long completeAfter;

  /**
   * Creates an instance without waiters.
   *
   * @param keys the key range of all databases
   */
  public Waiters(Watches watches, TaskLoop loop, KeyInterval keys) {
    this.loop = loop;
    EventFilter collections =
        EventFilter.ofTypes(
            KeyType.collections().stream()
                .filter(type -> type.wakes() != Wakes.NOBODY)
                .map(KeyType::stored)
                .toArray(ValueType[]::new));
    this.watch = new StandingWatch(watches, loop, keys, collections, new Changes());
  }

  /** Returns the number of keys for which a command is waiting. */
  public int awaitedKeys() {
    return lines.size();
  }

  /** Returns the next ticket. A command must take its ticket before it reads its keys. */
  public long newTicket() {
    return ++changes;
  }

  /** Queues a command that has found nothing. Call {@link #wakeIfChanged} next. */
  public Waiter park(Wait wait, long ticket, Waiter.Command command) {
    WaitingGroup group = groups.computeIfAbsent(wait.withTimeout(0), this::enterLines);
    Waiter waiter = new Waiter(this, command, group, ticket);
    group.waiters.add(waiter);
    if (wait.timeoutMillis() > 0 && wait.timeoutMillis() <= MAX_TIMEOUT_MILLIS) {
      waiter.timeout =
          loop.environment()
              .timer()
              .after(
                  TimeUnit.MILLISECONDS.toNanos(wait.timeoutMillis()),
                  () -> loop.execute(waiter::expire));
    }
    watch.need();
    return waiter;
  }

  private WaitingGroup enterLines(Wait wait) {
    WaitingGroup group = new WaitingGroup(wait);
    for (ByteString key : wait.keys()) {
      WaitingLine line =
          lines
              .computeIfAbsent(key, _ -> new LinkedHashMap<>())
              .computeIfAbsent(
                  new WaitingLine.Key(key, wait.type(), wait.group()), WaitingLine::new);
      if (line.groups.add(group)) {
        group.lines.add(line);
      }
    }
    return group;
  }

  /** Wakes a new waiter's queues if their keys may have changed since its command arrived. */
  public void wakeIfChanged(Waiter waiter) {
    long mark = waiter.ticket;
    long now = newTicket();
    for (WaitingLine line : waiter.group.lines) {
      if ((line.groups.size() > 1 || waiter.group.waiters.size() > 1) && !line.onlyRead()) {
        // Any change has woken an earlier waiter, and the queue keeps waking waiters until the key
        // is empty.
        continue;
      }
      int slot = slot(line.key.key());
      if (mark < completeAfter
          || mark < recent[slot]
          || (line.key.group() != null && mark < recentOthers[slot])) {
        line.wake(now);
      }
    }
  }

  /** Wakes the commands that wait for a written key. The type is null if the key was deleted. */
  public void changed(ByteString key, @Nullable KeyType type) {
    long[] numbers = type == null || type.wakes() == Wakes.NOBODY ? recentOthers : recent;
    numbers[slot(key)] = ++changes;
    Map<WaitingLine.Key, WaitingLine> ofKey = lines.isEmpty() ? null : lines.get(key);
    if (ofKey != null) {
      for (WaitingLine line : List.copyOf(ofKey.values())) {
        if (line.isConcernedBy(type)) {
          line.wake(numbers[slot(key)]);
        }
      }
    }
  }

  /**
   * Schedules a waiter to run. The waiters that one commit wakes are collected, so that they run in
   * arrival order.
   */
  void runSoon(Waiter waiter) {
    if (woken.isEmpty()) {
      loop.execute(this::runWoken);
    }
    woken.add(waiter);
  }

  private void runWoken() {
    Set<WaitingLine> done = new LinkedHashSet<>();
    for (Waiter waiter = woken.last(); waiter != null; waiter = woken.lower(waiter)) {
      for (WaitingLine line : waiter.group.lines) {
        if (!waiter.rounds.contains(line) && done.add(line)) {
          line.wakeThoseBefore(waiter);
        }
      }
    }
    woken.forEach(Waiter::run);
    woken.clear();
  }

  void remove(Waiter waiter) {
    WaitingGroup group = waiter.group;
    group.waiters.remove(waiter);
    if (!group.waiters.isEmpty()) {
      return;
    }
    groups.remove(group.what);
    for (WaitingLine line : group.lines) {
      line.groups.remove(group);
      if (line.groups.isEmpty()) {
        lines.computeIfPresent(
            line.key.key(),
            (_, ofKey) -> {
              ofKey.remove(line.key);
              return ofKey.isEmpty() ? null : ofKey;
            });
      }
    }
  }

  private static int slot(ByteString key) {
    int hash = key.hashCode();
    return (hash ^ (hash >>> 12)) & (RECENT_KEYS - 1);
  }

  private void wakeAll() {
    long now = newTicket(); // shared, so one run satisfies all of a waiter's queues

    lines.values().stream()
        .flatMap(ofKey -> ofKey.values().stream())
        .toList()
        .forEach(line -> line.wake(now));
  }

  private final class Changes implements StandingWatch.User {
    @Override
    public boolean needsWatch() {
      return !lines.isEmpty();
    }

    @Override
    public void begun() {
      completeAfter = ++changes;
      wakeAll();
    }

    @Override
    public void changed(List<Event> events) {
      for (Event event : events) {
        ByteString key = event.getKv().getKey();
        KeyType type = KeyType.of(ValueTypes.of(event.getValueType()));
        if (event.getType() == Event.EventType.PUT) {
          Waiters.this.changed(key, type);
        } else if (type.wakes() == Wakes.READERS) {
          // Deleting a stream also deletes its consumer groups.
          Waiters.this.changed(key, null);
        }
      }
    }

    /**
     * Falls back to polling. An outage of one Raft group stops the whole watch, but must not stall
     * the waiters for keys in other groups.
     */
    @Override
    public void stillInterrupted() {
      wakeAll();
    }
  }
}
