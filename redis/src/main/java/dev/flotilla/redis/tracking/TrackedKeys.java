package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Caches;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.pubsub.ChangeNote;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.OnDemandWatch;
import dev.flotilla.redis.waiting.Watches;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The tracking table of CLIENT TRACKING: records which {@linkplain Tracker connections} of one
 * balancer may have cached which keys. The table watches all key changes in the cluster, and sends
 * invalidations for them. Confined to the engine loop, unless documented otherwise.
 */
public final class TrackedKeys implements OnDemandWatch.Listener {

  public static final ByteString MAX_KEYS_SETTING =
      ByteString.copyFromUtf8("redis/settings/tracking-table-max-keys");

  /** Statistics. The {@code items} are the pairs of a key and a connection that tracks it. */
  public record Counts(int clients, int keys, long items, long prefixes) {}

  /**
   * The most keys that one task evicts when memory is short. Their invalidations take memory too,
   * so clients must be able to read some before more follow.
   */
  private static final int EVICTIONS_PER_TASK = 1_000;

  /** Enough of the shortest keys to make room for the longest. */
  private static final int EVICTIONS_PER_KEY = 32;

  /** The estimated memory of one connection's entry for a key, excluding the key itself. */
  static final int ENTRY_BYTES = 256;

  /** The maximum lag of the watch. A change that takes longer to arrive is treated as lost. */
  private static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How long {@link #catchUp} waits for nearby groups, which keeps a PING within a second. */
  private static final long CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

  /** A revision newer than any that a read can have seen, which therefore always invalidates. */
  private static final long MAX_REVISION = Long.MAX_VALUE;

  private final TaskLoop loop;
  private final OnDemandWatch watch;
  private final Set<Tracker> trackers = new LinkedHashSet<>();
  private final Set<Tracker> broadcastTrackers = new LinkedHashSet<>();
  private final SequencedMap<ByteString, Set<Tracker>> readers = new LinkedHashMap<>();
  private final SequencedSet<Tracker> trackersToFlush = new LinkedHashSet<>();

  /** The pending futures of {@link #awaitWatch}. */
  private List<CompletableFuture<Boolean>> waiting = new ArrayList<>();

  /** The callers of {@link #catchUp} that share the next barrier, and whether one is running. */
  private List<CompletableFuture<Boolean>> nextCatchUp = new ArrayList<>();

  private boolean isCatchingUp;
  private final LongSupplier latencyAllowanceNanos;

  private long bytes;
  private final Caches.Share memory;

  /** The invalidations of the current events, which clients in broadcast mode share. */
  private final Map<List<ByteString>, Broadcast> broadcasts = new LinkedHashMap<>();

  /** Redis's {@code tracking-table-max-keys} and its default. With 0, only memory is limited. */
  private volatile long maxKeys = 1_000_000;

  /** A logical clock that advances with every change that arrives. */
  private final AtomicLong clock = new AtomicLong();

  private final RecentChanges recent = new RecentChanges();

  /** Whether changes may currently be missing, because the watch is down or lagging. */
  private boolean mayMissChanges = true;

  /** The last {@link #clock} value at which changes may have been missing. */
  private long lastGapClock;

  private long watchStarts;

  public TrackedKeys(
      Watches watches, TaskLoop loop, MemoryPool pool, LongSupplier latencyAllowanceNanos) {
    this.latencyAllowanceNanos = latencyAllowanceNanos;
    this.loop = loop;
    this.memory = pool.caches().open(Account.TRACKING_CACHE, loop, this::shrink);
    // NOTES selects all events, without values but with the notes that identify their writers.
    this.watch = new OnDemandWatch(watches, loop, RedisKeys.ALL_DATABASES, EventFilter.NOTES, this);
  }

  /** Registers a tracker, and returns a random nonzero ID that can tag its writes for NOLOOP. */
  long add(Tracker tracker) {
    trackers.add(tracker);
    if (tracker.isBroadcast()) {
      broadcastTrackers.add(tracker);
    }
    watch.ensureOpen();
    return loop.environment().random().nextLong() | 1;
  }

  /**
   * Returns a future that completes on the engine loop: with true when the watch is live, or with
   * false after a timeout.
   */
  public CompletableFuture<Boolean> awaitWatch() {
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    if (watch.isLive()) {
      begun.complete(true);
    } else {
      waiting.add(begun);
      loop.after(
          MAX_DELAY_NANOS,
          () -> {
            if (!begun.isDone()) {
              // CLIENT TRACKING now returns without a live watch, so the client may cache values,
              // even from other connections, whose changes go unreported. Record a gap, which
              // invalidates its cache once the watch is live.
              mayMissChanges = true;
              lastGapClock = clock.incrementAndGet();
              begun.complete(false);
            }
          });
    }
    return begun;
  }

  /**
   * Runs the action once the inbox has the invalidations of all writes that were acknowledged
   * before this call. If they are late, the inbox is told to flush its cache instead.
   */
  public void catchUp(InvalidationInbox inbox, Runnable action) {
    if (!isCurrent()) {
      action.run(); // the caches are flushed already
      return;
    }
    CompletableFuture<Boolean> caughtUp = new CompletableFuture<>();
    loop.whenDone(
        caughtUp,
        (isDone, _) -> {
          if (!isDone) {
            trackers.stream().filter(it -> it.sendsTo(inbox)).forEach(Tracker::invalidateAll);
          }
          action.run();
        });
    loop.after(catchUpNanos(), () -> caughtUp.complete(false));
    nextCatchUp.add(caughtUp);
    startCatchUp();
  }

  private long catchUpNanos() {
    return CATCH_UP_NANOS + latencyAllowanceNanos.getAsLong();
  }

  private void startCatchUp() {
    if (isCatchingUp || nextCatchUp.isEmpty()) {
      return;
    }
    List<CompletableFuture<Boolean>> callers = nextCatchUp;
    nextCatchUp = new ArrayList<>();
    isCatchingUp = true;
    watch.catchUp(
        catchUpNanos(),
        isDone -> {
          isCatchingUp = false;
          callers.forEach(caller -> caller.complete(isDone));
          startCatchUp();
        });
  }

  /**
   * Returns how many times the watch has started or has seen a large flush. Changes can be missing
   * only at those times; a watch that merely lags loses none.
   */
  public long watchStarts() {
    return watchStarts;
  }

  /** Returns whether invalidations are currently being delivered on time. */
  public boolean isCurrent() {
    return !mayMissChanges && watch.isLive();
  }

  public Counts counts() {
    return new Counts(
        trackers.size(),
        readers.size(),
        trackers.stream().mapToLong(tracker -> tracker.keys.size()).sum(),
        broadcastTrackers.stream()
            .flatMap(tracker -> tracker.mode().prefixes().stream())
            .distinct()
            .count());
  }

  void remove(Tracker tracker) {
    untrackAll(tracker);
    trackers.remove(tracker);
    broadcastTrackers.remove(tracker);
    trackersToFlush.remove(tracker);
  }

  /** Returns the logical clock, which a connection samples before a tracked read. Thread-safe. */
  public long clock() {
    return clock.get();
  }

  /** Returns whether a read that saw this revision, and started at this clock, may be outdated. */
  boolean mayHaveChanged(ByteString key, long revision, long since) {
    return mayMissChanges
        || !watch.isLive()
        || lastGapClock > since
        || recent.mayHaveChanged(key, revision, since);
  }

  void track(ByteString key, long revision, Tracker tracker) {
    // Copy the key, because it may be a slice that retains a whole command's buffer.
    ByteString copy = tracker.keys.containsKey(key) ? null : ByteString.copyFrom(key.toByteArray());
    if (copy != null) {
      tracker.keys.put(copy, revision);
      readers.computeIfAbsent(copy, _ -> LinkedHashSet.newLinkedHashSet(1)).add(tracker);
      bytes += ENTRY_BYTES + key.size();
    }
    var _ = evict(memory.limit(), EVICTIONS_PER_KEY);
  }

  public long maxKeys() {
    return maxKeys;
  }

  /** Sets the limit on tracked keys. Any thread may read or set this limit. */
  public void setMaxKeys(long count) {
    maxKeys = count;
    loop.execute(this::shrink);
  }

  /** Sets the limit from the stored setting, unless that is unset or no number. */
  public void setMaxKeys(@Nullable String text) {
    long count =
        text == null ? maxKeys : Integers.parse(ByteString.copyFromUtf8(text)).orElse(maxKeys);
    if (count != maxKeys) {
      setMaxKeys(count);
    }
  }

  private void shrink() {
    if (!evict(memory.limit(), EVICTIONS_PER_TASK)) {
      loop.after(0, this::shrink);
    }
    flush();
  }

  /** Invalidates the oldest keys, and returns whether the table is within its limits. */
  private boolean evict(long maxBytes, int maxEvictions) {
    for (int i = 0; i < maxEvictions && isOverLimit(maxBytes); i++) {
      invalidate(readers.firstEntry().getKey(), MAX_REVISION, 0);
    }
    return !isOverLimit(maxBytes);
  }

  private boolean isOverLimit(long maxBytes) {
    return bytes > maxBytes || (maxKeys > 0 && readers.size() > maxKeys);
  }

  /** Returns the invalidation of these key names. */
  Broadcast share(List<ByteString> names, boolean isShared) {
    Function<List<ByteString>, Broadcast> create =
        keys -> new Broadcast(List.of(Reply.bulks(keys)));
    return isShared ? broadcasts.computeIfAbsent(names, create) : create.apply(names);
  }

  /** Stops tracking a key for one connection. Returns false if it was not tracking the key. */
  boolean untrack(ByteString key, Tracker tracker) {
    if (tracker.keys.remove(key) == null) {
      return false;
    }
    bytes -= ENTRY_BYTES + key.size();
    readers.computeIfPresent(
        key, (_, rest) -> rest.remove(tracker) && rest.isEmpty() ? null : rest);
    return true;
  }

  void untrackAll(Tracker tracker) {
    List.copyOf(tracker.keys.keySet()).forEach(key -> untrack(key, tracker));
    memory.setBytes(bytes);
  }

  private void invalidate(ByteString key, long revision, long origin) {
    for (Tracker tracker : List.copyOf(readers.getOrDefault(key, Set.of()))) {
      if (revision > tracker.keys.getOrDefault(key, 0L)
          && (origin == 0 || origin != tracker.originTag())) {
        untrack(key, tracker);
        tracker.invalidate(key);
      }
    }
  }

  void markForFlush(Tracker tracker) {
    trackersToFlush.add(tracker);
  }

  void flush() {
    while (!trackersToFlush.isEmpty()) {
      trackersToFlush.removeFirst().send();
    }
    broadcasts.clear();
    memory.setBytes(bytes);
  }

  // ---- watch callbacks ----

  @Override
  public boolean needsWatch() {
    return !trackers.isEmpty();
  }

  @Override
  public void onLive() {
    watchStarts++;
    onCaughtUp();
  }

  private void onCaughtUp() {
    // Clients may have missed invalidations while the watch was down or lagging.
    if (mayMissChanges && lastGapClock > 0) {
      invalidateAllClients();
    }
    mayMissChanges = false;
    lastGapClock = clock.incrementAndGet();
    List<CompletableFuture<Boolean>> futures = waiting;
    waiting = new ArrayList<>();
    futures.forEach(begun -> begun.complete(true));
  }

  /**
   * Invalidates the changed keys. A write with a note yields two events: one flagged {@code noted},
   * which is skipped, and one that carries the note.
   */
  @Override
  public void onEvents(List<Event> events) {
    List<Map.Entry<ByteString, Long>> origins = new ArrayList<>();
    for (Event event : events) {
      ByteString key = event.getKv().getKey();
      if (event.getFlushed() && event.hasNote()) {
        lastGapClock = clock.incrementAndGet(); // outdates the reads in flight
        watchStarts++; // A live import would otherwise wait for the names of the flushed keys.
        invalidateAllClients();
        continue;
      }
      if (event.getNoted() || RedisKeys.databaseOf(key) < 0) {
        continue;
      }
      long origin = event.hasNote() ? ChangeNote.decode(event.getNote()).origin() : 0;
      long revision = revisionOf(event);
      recent.add(key, revision, clock.incrementAndGet());
      invalidate(key, revision, origin);
      origins.add(Map.entry(key, origin));
    }
    for (Tracker tracker : broadcastTrackers) {
      for (Map.Entry<ByteString, Long> change : origins) {
        if (change.getValue() == 0 || change.getValue() != tracker.originTag()) {
          tracker.invalidate(change.getKey());
        }
      }
      tracker.send(); // so that only one tracker's names are in memory at a time
    }
    flush();
  }

  /** Returns the lowest revision at which a read reflects the event. */
  private static long revisionOf(Event event) {
    long version = event.getKv().getVersion();
    // The version field holds the key's revision, which for an expiry is the expired value's.
    return version == 0 ? MAX_REVISION : version + (event.getExpired() ? 1 : 0);
  }

  /** Checks once per second that the watch lags by at most {@link #MAX_DELAY_NANOS}. */
  @Override
  public void onTickWhileLive() {
    invalidateAgainIfChangesAreMissing();
    watch.checkProgress(
        MAX_DELAY_NANOS,
        upToDate -> {
          if (!upToDate) {
            onInterrupted();
          } else if (mayMissChanges && watch.isLive()) {
            onCaughtUp();
          }
        });
  }

  @Override
  public void onInterrupted() {
    if (!mayMissChanges) {
      mayMissChanges = true;
      invalidateAllClients();
    }
  }

  private void invalidateAllClients() {
    List.copyOf(trackers).forEach(Tracker::invalidateAll);
  }

  @Override
  public void onTickWhileInterrupted() {
    waiting.removeIf(CompletableFuture::isDone);
    invalidateAgainIfChangesAreMissing();
  }

  private void invalidateAgainIfChangesAreMissing() {
    if (mayMissChanges && lastGapClock > 0) {
      List.copyOf(trackers).forEach(Tracker::invalidateAgain);
      flush();
    }
  }
}
