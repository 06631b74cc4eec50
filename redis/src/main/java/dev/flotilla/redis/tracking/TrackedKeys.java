package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.pubsub.ChangeNote;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.StandingWatch;
import dev.flotilla.redis.waiting.Watches;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Which connections of one balancer track which keys. It is confined to the engine's loop. */
public final class TrackedKeys implements StandingWatch.User {

  /**
   * What is tracked.
   *
   * @param items pairs of a key and a connection
   */
  public record Counts(int clients, int keys, long items, long prefixes) {}

  /** Beyond this, the keys that were entered first are invalidated. */
  static final long MAX_BYTES = 32 << 20;

  /** About what one connection's entry for a key takes beyond the name. */
  static final int ENTRY_BYTES = 256;

  /** A change that takes longer to arrive counts as missed. */
  private static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** In place of a change revision: no read can have seen it. */
  private static final long UNSEEN = Long.MAX_VALUE;

  private final TaskLoop loop;
  private final StandingWatch watch;
  private final Set<Tracker> trackers = new LinkedHashSet<>();
  private final Set<Tracker> ofPrefixes = new LinkedHashSet<>();
  private final SequencedMap<ByteString, Set<Tracker>> readers = new LinkedHashMap<>();
  private final SequencedSet<Tracker> unsent = new LinkedHashSet<>();
  private List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
  private long bytes;

  /** Redis's {@code tracking-table-max-keys}, with its default; 0 = only the bytes are limited. */
  private volatile long maxKeys = 1_000_000;

  /** Counts the changes that have arrived. */
  private final AtomicLong clock = new AtomicLong();

  private final RecentChanges recent = new RecentChanges();

  /** Whether changes may be missing now, and when that was last so. */
  private boolean inDoubt = true;

  private long lastDoubt;
  private long watchStarts;

  public TrackedKeys(Watches watches, TaskLoop loop) {
    this.loop = loop;
    this.watch = new StandingWatch(watches, loop, RedisKeys.ALL_DATABASES, EventFilter.NOTES, this);
  }

  /** Returns a random number, not 0, with which the tracker can mark its own writes. */
  long add(Tracker tracker) {
    trackers.add(tracker);
    if (tracker.listensToPrefixes()) {
      ofPrefixes.add(tracker);
    }
    watch.need();
    return loop.environment().random().nextLong() | 1;
  }

  /** Completes on the loop when the watch has begun, or should have. */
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
              // Its client goes on, and may read through other connections.
              inDoubt = true;
              lastDoubt = clock.incrementAndGet();
              begun.complete(false);
            }
          });
    }
    return begun;
  }

  /**
   * Counts the starts of the watch. Changes are lost only before a start; a late watch loses none.
   */
  public long watchStarts() {
    return watchStarts;
  }

  /** Returns whether invalidations arrive in time now. */
  public boolean isCurrent() {
    return !inDoubt && watch.isLive();
  }

  public Counts counts() {
    return new Counts(
        trackers.size(),
        readers.size(),
        trackers.stream().mapToLong(tracker -> tracker.keys.size()).sum(),
        ofPrefixes.stream()
            .flatMap(tracker -> tracker.mode().prefixes().stream())
            .distinct()
            .count());
  }

  void remove(Tracker tracker) {
    forgetKeysOf(tracker);
    trackers.remove(tracker);
    ofPrefixes.remove(tracker);
    unsent.remove(tracker);
  }

  /** The count of changes so far. Any thread may read it, and does so before a tracked read. */
  public long clock() {
    return clock.get();
  }

  /** Whether a read that began then, and has seen this change revision, may be outdated. */
  boolean mayHaveChanged(ByteString key, long revision, long since) {
    return inDoubt || !watch.isLive() || lastDoubt > since || recent.mayHave(key, revision, since);
  }

  void remember(ByteString key, long revision, Tracker tracker) {
    // A copy, because the key may be a view of a whole command.
    ByteString kept = tracker.keys.containsKey(key) ? null : ByteString.copyFrom(key.toByteArray());
    if (kept != null) {
      tracker.keys.put(kept, revision);
      readers.computeIfAbsent(kept, _ -> LinkedHashSet.newLinkedHashSet(1)).add(tracker);
      bytes += ENTRY_BYTES + key.size();
    }
    makeRoom();
  }

  public long maxKeys() {
    return maxKeys;
  }

  /** Any thread may read and set the limit. */
  public void setMaxKeys(long count) {
    maxKeys = count;
    loop.execute(this::makeRoom);
    loop.execute(this::flush);
  }

  private void makeRoom() {
    while (bytes > MAX_BYTES || (maxKeys > 0 && readers.size() > maxKeys)) {
      invalidate(readers.firstEntry().getKey(), UNSEEN, 0);
    }
  }

  /** False if it has not tracked the key. */
  boolean forget(ByteString key, Tracker tracker) {
    if (tracker.keys.remove(key) == null) {
      return false;
    }
    bytes -= ENTRY_BYTES + key.size();
    readers.computeIfPresent(
        key, (_, rest) -> rest.remove(tracker) && rest.isEmpty() ? null : rest);
    return true;
  }

  void forgetKeysOf(Tracker tracker) {
    List.copyOf(tracker.keys.keySet()).forEach(key -> forget(key, tracker));
  }

  private void invalidate(ByteString key, long revision, long origin) {
    for (Tracker tracker : List.copyOf(readers.getOrDefault(key, Set.of()))) {
      if (revision > tracker.keys.getOrDefault(key, 0L)
          && (origin == 0 || origin != tracker.mark())) {
        forget(key, tracker);
        tracker.invalidate(key);
      }
    }
  }

  void sendSoon(Tracker tracker) {
    unsent.add(tracker);
  }

  void flush() {
    while (!unsent.isEmpty()) {
      unsent.removeFirst().send();
    }
  }

  // ---- the watch ----

  @Override
  public boolean needsWatch() {
    return !trackers.isEmpty();
  }

  @Override
  public void begun() {
    watchStarts++;
    caughtUp();
  }

  private void caughtUp() {
    // Nobody has been told of what has happened since the doubt began.
    if (inDoubt && lastDoubt > 0) {
      tellAllToForget();
    }
    inDoubt = false;
    lastDoubt = clock.incrementAndGet();
    List<CompletableFuture<Boolean>> served = waiting;
    waiting = new ArrayList<>();
    served.forEach(begun -> begun.complete(true));
  }

  @Override
  public void changed(List<Event> events) {
    for (Event event : events) {
      ByteString key = event.getKv().getKey();
      if (event.getNoted() || RedisKeys.databaseOf(key) < 0) {
        continue;
      }
      long origin = event.hasNote() ? ChangeNote.decode(event.getNote()).origin() : 0;
      long revision = revisionOf(event);
      recent.add(key, revision, clock.incrementAndGet());
      invalidate(key, revision, origin);
      for (Tracker tracker : ofPrefixes) {
        if (origin == 0 || origin != tracker.mark()) {
          tracker.invalidate(key);
        }
      }
    }
    flush();
  }

  /** A read that has found this change revision, or a later one, has seen the event. */
  private static long revisionOf(Event event) {
    long version = event.getKv().getVersion();
    // The event of an expiry has the revision of the value that ends.
    return version == 0 ? UNSEEN : version + (event.getExpired() ? 1 : 0);
  }

  @Override
  public void stillLive() {
    watch.checkProgress(
        MAX_DELAY_NANOS,
        passed -> {
          if (!passed) {
            interrupted();
          } else if (inDoubt && watch.isLive()) {
            caughtUp();
          }
        });
  }

  @Override
  public void interrupted() {
    if (!inDoubt) {
      inDoubt = true;
      tellAllToForget();
    }
  }

  private void tellAllToForget() {
    List.copyOf(trackers).forEach(Tracker::forgetAll);
  }

  @Override
  public void stillInterrupted() {
    waiting.removeIf(CompletableFuture::isDone);
  }
}
