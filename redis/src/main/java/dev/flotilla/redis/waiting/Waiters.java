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

/** The blocked commands of one balancer. It is confined to the engine's loop. */
public final class Waiters {
  /** Longer timeouts never end, and would overflow a timer. */
  private static final long MAX_TIMEOUT_MILLIS = TimeUnit.DAYS.toMillis(10_000);

  private static final int RECENT_KEYS = 4096;

  private final TaskLoop loop;
  private final StandingWatch watch;

  /** The wait queues of each stored key. */
  private final Map<ByteString, Map<WaitingLine.Key, WaitingLine>> lines = new LinkedHashMap<>();

  /**
   * The sequence number of the latest change, by key hash. It tells a command that is about to
   * block of a change since its read, without another read.
   */
  private final long[] recent = new long[RECENT_KEYS];

  /** Like {@link #recent}, for changes that add no element but may remove a consumer group. */
  private final long[] recentOthers = new long[RECENT_KEYS];

  private final Map<Wait, WaitingGroup> groups = new LinkedHashMap<>();
  private final NavigableSet<Waiter> woken = new TreeSet<>(WaitingGroup.BY_ARRIVAL);
  private long changes;

  /** The watch may have missed changes up to this sequence number. */
  private long completeAfter;

  /**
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

  /** The number of keys for which a command waits. */
  public int awaitedKeys() {
    return lines.size();
  }

  /** The next sequence number, which orders arrivals, runs and changes. Take it before reading. */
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
        continue; // the change has woken an earlier waiter, and rounds go on until the key is empty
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

  /** Collects the waiters that one commit wakes, so that they run in the order of their arrival. */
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
    long now = newTicket(); // one run of a waiter then serves all its lines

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

    /** Polls, because one group's outage stops the watch but must not stop the other groups. */
    @Override
    public void stillInterrupted() {
      wakeAll();
    }
  }
}
