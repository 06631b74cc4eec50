package dev.flotilla.redis.waiting;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyType.WaiterKind;
import java.util.Arrays;
import java.util.Collections;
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
 * change. A woken command is rerun, and waits again if it finds nothing. A <i>ticket</i> is a
 * sequence number that orders arrivals, reruns and key changes. Confined to the engine loop.
 */
public final class Waiters {
  /** Longer timeouts would overflow the timer, and are treated as infinite. */
  private static final long MAX_TIMEOUT_MILLIS = TimeUnit.DAYS.toMillis(10_000);

  private static final int BUCKETS = 4096;

  /** A batch of commands that has run, and that waiters can join before it commits. */
  public interface Batch {
    int waiterCount();

    /** Returns how many more waiters may join. */
    int room();

    /** Returns whether the waiter has run before the batch's other commands. */
    boolean contains(Waiter waiter);

    /** Returns false if the waiter needs a group that is down, so that it loses its turn. */
    boolean accepts(Waiter waiter);

    /** Returns whether the waiter is in the batch, and is still blocked at its end. */
    boolean foundNothing(Waiter waiter);
  }

  private final TaskLoop loop;
  private final OnDemandWatch watch;

  /** The wait queues of each stored key. */
  private final Map<ByteString, Map<WaitQueue.Key, WaitQueue>> queues = new LinkedHashMap<>();

  /**
   * The ticket of the latest change, indexed by key hash. A command that is about to block uses it
   * to detect a change since its read, without reading again.
   */
  private final long[] changeTickets = new long[BUCKETS];

  /** Like {@link #changeTickets}, for changes that add no element but may remove a group. */
  private final long[] removalTickets = new long[BUCKETS];

  /** The waiters, grouped by the keys, type and consumer group that they wait for. */
  private final Map<Wait, WaitingGroup> groups = new LinkedHashMap<>();

  private final NavigableSet<Waiter> woken = new TreeSet<>(Waiter.BY_ARRIVAL);
  private long lastTicket;

  /** The ticket at which {@link #watch} last became live. Earlier changes may have been missed. */
  private long watchStartTicket;

  /** Creates an instance without waiters. The range {@code keys} covers all databases. */
  public Waiters(Watches watches, TaskLoop loop, KeyInterval keys) {
    this.loop = loop;
    EventFilter collections =
        EventFilter.ofTypes(
            KeyType.collections().stream()
                .filter(type -> type.waiterKind() != WaiterKind.NOBODY)
                .map(KeyType::storedType)
                .toArray(ValueType[]::new));
    this.watch = new OnDemandWatch(watches, loop, keys, collections, new WatchListener());
  }

  /** Returns the number of keys for which a command is waiting. */
  public Set<ByteString> awaitedKeys() {
    return Collections.unmodifiableSet(queues.keySet());
  }

  public boolean isAwaited(ByteString key) {
    return queues.containsKey(key);
  }

  /** Returns the next ticket. A command must take its ticket before it reads its keys. */
  public long newTicket() {
    return ++lastTicket;
  }

  /** Queues a command that has found nothing. Call {@link #wakeIfChanged} next. */
  public Waiter park(Wait wait, long ticket, Waiter.Command command) {
    WaitingGroup group = groups.computeIfAbsent(wait.withTimeout(0), this::joinQueues);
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
    watch.ensureOpen();
    return waiter;
  }

  private WaitingGroup joinQueues(Wait wait) {
    WaitingGroup group = new WaitingGroup(wait);
    for (ByteString key : wait.keys()) {
      WaitQueue queue =
          queues
              .computeIfAbsent(key, _ -> new LinkedHashMap<>())
              .computeIfAbsent(new WaitQueue.Key(key, wait.type(), wait.group()), WaitQueue::new);
      if (queue.groups.add(group)) {
        group.queues.add(queue);
      }
    }
    return group;
  }

  /** Wakes a new waiter's queues if their keys may have changed since its command arrived. */
  public void wakeIfChanged(Waiter waiter) {
    long arrivalTicket = waiter.arrivalTicket;
    long now = newTicket();
    for (WaitQueue queue : waiter.group.queues) {
      if ((queue.groups.size() > 1 || waiter.group.waiters.size() > 1) && !queue.isNonConsuming()) {
        // The queue already had a waiter, so any change of the key has woken it. It keeps rerunning
        // its waiters until the key is empty, so the new waiter misses no element.
        continue;
      }
      int bucket = bucket(queue.key.key());
      if (arrivalTicket < watchStartTicket
          || arrivalTicket < changeTickets[bucket]
          || (queue.key.group() != null && arrivalTicket < removalTickets[bucket])) {
        queue.wake(now);
      }
    }
  }

  /** Wakes the commands that wait for a written key. The type is null if the key was deleted. */
  public void changed(ByteString key, @Nullable KeyType type) {
    long[] tickets =
        type == null || type.waiterKind() == WaiterKind.NOBODY ? removalTickets : changeTickets;
    tickets[bucket(key)] = ++lastTicket;
    Map<WaitQueue.Key, WaitQueue> keyQueues = queues.isEmpty() ? null : queues.get(key);
    if (keyQueues != null) {
      for (WaitQueue queue : List.copyOf(keyQueues.values())) {
        if (queue.isAffectedBy(type)) {
          queue.wake(tickets[bucket(key)]);
        }
      }
    }
  }

  /**
   * Wakes the waiters that Redis would have served before or within the batch, and adds them to
   * {@code missing}. They start to run at {@link #runWoken}.
   *
   * @param count how many waiters to wake in each queue whose waiters compete for elements
   */
  public void wakeForBatch(
      Batch batch, ByteString key, boolean isWritten, int count, Set<Waiter> missing) {
    for (WaitQueue queue : queues.getOrDefault(key, Map.of()).values()) {
      if (isWritten || queue.isInRound()) {
        queue.wakeForBatch(batch, count, missing);
      }
    }
  }

  /** Wakes the readers of consumer groups, which a flush may have removed with their streams. */
  private void flushed() {
    long now = newTicket();
    Arrays.fill(removalTickets, now);
    allQueues().stream()
        .filter(queue -> queue.key.group() != null)
        .forEach(queue -> queue.wake(now));
  }

  /** Schedules a run. The waiters that one commit wakes are collected, to run in arrival order. */
  void scheduleRun(Waiter waiter) {
    if (woken.isEmpty()) {
      loop.execute(this::runWoken);
    }
    woken.add(waiter);
  }

  /** Submits the commands that have been woken. */
  public void runWoken() {
    if (woken.isEmpty()) {
      return;
    }
    Set<WaitQueue> done = new LinkedHashSet<>();
    for (Waiter waiter = woken.last(); waiter != null; waiter = woken.lower(waiter)) {
      for (WaitQueue queue : waiter.group.queues) {
        if (!waiter.wokenBy.contains(queue) && done.add(queue)) {
          queue.wakeOlderThan(waiter);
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
    groups.remove(group.condition);
    for (WaitQueue queue : group.queues) {
      queue.groups.remove(group);
      if (queue.groups.isEmpty()) {
        queues.computeIfPresent(
            queue.key.key(),
            (_, keyQueues) -> {
              keyQueues.remove(queue.key);
              return keyQueues.isEmpty() ? null : keyQueues;
            });
      }
    }
  }

  private static int bucket(ByteString key) {
    int hash = key.hashCode();
    return (hash ^ (hash >>> 12)) & (BUCKETS - 1);
  }

  /**
   * Wakes all queues with the same ticket. A rerun covers all changes with an earlier ticket, so a
   * command that waits for several keys needs only one rerun.
   */
  private void wakeAll() {
    long now = newTicket();

    allQueues().forEach(queue -> queue.wake(now));
  }

  private List<WaitQueue> allQueues() {
    return queues.values().stream().flatMap(keyQueues -> keyQueues.values().stream()).toList();
  }

  private final class WatchListener implements OnDemandWatch.Listener {
    @Override
    public boolean needsWatch() {
      return !queues.isEmpty();
    }

    @Override
    public void onLive() {
      watchStartTicket = ++lastTicket;
      wakeAll();
    }

    @Override
    public void onEvents(List<Event> events) {
      for (Event event : events) {
        ByteString key = event.getKv().getKey();
        KeyType type = KeyType.of(ValueTypes.of(event.getValueType()));
        if (event.hasNote()) {
          if (event.getFlushed()) {
            flushed(); // The deletions of its keys come only with the sweep.
          }
        } else if (event.getType() == Event.EventType.PUT) {
          Waiters.this.changed(key, type);
        } else if (type.waiterKind() == WaiterKind.READERS) {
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
    public void onTickWhileInterrupted() {
      wakeAll();
    }
  }
}
