package dev.flotilla.balancer.watch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.client.history.HistoryReader.Cursor;
import dev.flotilla.client.history.RevisionMemory;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tails a group's history of key changes, and fans the events out to watchers. A single read serves
 * all watchers, and is restricted to the key range that spans them. The cost of an event depends
 * only on the watchers that match it.
 *
 * <p>A watcher that starts at an old revision or falls behind uses separate catch-up reads, so slow
 * watchers need no queue. Watchers share these reads too ({@link CatchUpQueue}).
 *
 * <p>All methods except {@link #awaitRevision} must be called on the event loop.
 */
public final class EventFeed {
  private static final Logger log = LoggerFactory.getLogger(EventFeed.class);

  /** Enough for the most keys of a revision, if they are short, with their previous values. */
  private static final long MIN_REVISION_BYTES = 80 << 20;

  /** The time for which events are delivered before the loop serves its other clients. */
  private static final long TIME_SLICE_NANOS = 3_000_000L;

  private static final KeyInterval EVERYTHING = KeyInterval.ofPrefix(ByteString.EMPTY);

  private static final long MAX_AWAIT_NANOS = 1_000_000_000L;

  /** The watchers of one key interval, which all receive the same events. */
  private static final class WatcherSet {
    final KeyInterval interval;
    final Set<Watcher> watchers = new LinkedHashSet<>();
    List<Event> events = new ArrayList<>();

    WatcherSet(KeyInterval interval) {
      this.interval = interval;
    }
  }

  private final HistoryReader history;

  /** Whether the feed waits for new events with a separate small query. See {@link #ofShard}. */
  private final boolean smallPolls;

  private final TaskLoop loop;

  /** The live watchers: those that have caught up, and receive events directly from the feed. */
  private final IntervalIndex<WatcherSet> live;

  private final Deque<Watcher> resumed = new ArrayDeque<>();
  private final CatchUpQueue behind = new CatchUpQueue();
  private final Set<Runnable> listeners = new LinkedHashSet<>();

  private final Set<Watcher> watchers = new LinkedHashSet<>();

  private final PeriodicTask feedTask;

  private int prevValueWatchers;
  private boolean catchingUp;
  private boolean reading;

  /**
   * The read position: the next revision, the highest Raft log index seen, and whether all events
   * up to that index have been read. The value is a placeholder until a watcher is added.
   */
  private Cursor cursor = new Cursor(0, 0, /* upToDate= */ false);

  /** Whether the current read includes previous values. */
  private boolean readsPrevValues;

  /** Spans the intervals of all watchers since the feed was last idle. Null before the first. */
  private @Nullable KeyInterval scope;

  /** The key range of the current read. */
  private KeyInterval readScope = EVERYTHING;

  /** The newest events, from which a watcher that is slightly behind catches up without a read. */
  private final RecentEvents recent;

  private long term;

  /** Creates the feed of a group that stores etcd's keys. */
  public EventFeed(MvccService service, int group, TaskLoop loop, MemoryPool memory) {
    this(service, group, loop, memory, /* smallPolls= */ false);
  }

  /**
   * Creates the feed of a group that stores keys sharded by slot. A node may lead many such groups,
   * and allows few concurrent queries with large responses. So as not to starve key scans, the feed
   * waits for events with a long poll whose response is small, and fetches them separately.
   */
  static EventFeed ofShard(MvccService service, int group, TaskLoop loop, MemoryPool memory) {
    return new EventFeed(service, group, loop, memory, /* smallPolls= */ true);
  }

  private EventFeed(
      MvccService service, int group, TaskLoop loop, MemoryPool memory, boolean smallPolls) {
    this.recent = new RecentEvents(memory, loop);
    RevisionMemory revisions =
        new RevisionMemory(Math.max(MIN_REVISION_BYTES, memory.plan().heapBytes() / 4));
    this.history =
        new HistoryReader(service, group, CallOptions.DEFAULT, EventFilter.NONE, revisions);
    this.smallPolls = smallPolls;
    this.loop = loop;
    this.feedTask = loop.environment().task("watch-feed");
    this.live = new IntervalIndex<>(loop.environment().random());
  }

  /**
   * Returns the feed's position. All events before this revision have been delivered to the
   * watchers that are caught up.
   */
  public long nextRevision() {
    return cursor.next();
  }

  /** Whether the watcher has received all its events up to this revision. */
  public boolean hasSeen(Watcher watcher, long revision) {
    return watcher.next > revision
        || (watcher.state == Watcher.State.LIVE && nextRevision() > revision);
  }

  /** Frees the cache, once the group is gone. */
  void close() {
    recent.close();
  }

  /** The highest term reported by any replica. */
  public long term() {
    return term;
  }

  /**
   * Adds a watcher. No callback runs before this method returns. An idle feed starts from {@code
   * storeState}, a fresh response with the group's current and compacted revisions.
   */
  public void add(Watcher watcher, MvccAnswer.Read storeState) {
    if (watchers.isEmpty() && !reading) {
      cursor = Cursor.after(storeState);
      scope = null;
    }
    scope = scope == null ? watcher.interval : scope.span(watcher.interval);
    term = Math.max(term, storeState.term());
    watchers.add(watcher);
    prevValueWatchers += watcher.wantsPrevValues ? 1 : 0;
    long oldest = Math.max(1, storeState.result().getCompactRevision());
    if (watcher.next < oldest) {
      loop.execute(() -> cancelCompacted(watcher, oldest));
    } else {
      resume(watcher);
      runOrFailWatchers(this::read);
    }
  }

  public void remove(Watcher watcher) {
    if (watcher.state == Watcher.State.REMOVED) {
      return;
    }
    removeLive(watcher);
    behind.remove(watcher);
    watcher.state = Watcher.State.REMOVED;
    watchers.remove(watcher);
    prevValueWatchers -= watcher.wantsPrevValues ? 1 : 0;
  }

  /** Resumes a watcher that is paused, typically because it was not ready to accept events. */
  public void resume(Watcher watcher) {
    if (watcher.state == Watcher.State.PAUSED) {
      watcher.state = Watcher.State.QUEUED;
      resumed.add(watcher);
      scheduleCatchUp();
    }
  }

  /**
   * Completes when the feed has read all events before a revision, or after one second. An etcd
   * Compact waits for this, as it would delete events that live watchers have yet to receive.
   */
  public CompletableFuture<@Nullable Void> awaitRevision(long revision) {
    CompletableFuture<@Nullable Void> reached = new CompletableFuture<>();
    Runnable listener =
        new Runnable() {
          @Override
          public void run() {
            if (watchers.isEmpty() || nextRevision() >= revision || reached.isDone()) {
              removeListener(this);
              reached.complete(null);
            }
          }
        };
    loop.execute(() -> {
      addListener(listener);
      listener.run();
      if (!reached.isDone()) {
        loop.after(
            MAX_AWAIT_NANOS,
            () -> {
              reached.complete(null);
              listener.run();
            });
      }
    });
    return reached;
  }

  /** Calls the listener whenever the feed or a watcher has advanced. */
  public void addListener(Runnable listener) {
    listeners.add(listener);
  }

  public void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  /**
   * Runs a unit of the feed's work. Continuing after an unexpected exception could skip events, so
   * all watchers are then failed, and their clients resume from their own positions.
   */
  private void runOrFailWatchers(PeriodicTask.Work work) {
    boolean done = false;
    try {
      done = feedTask.run(work);
    } finally {
      if (!done) {
        catchingUp = false;
        resumed.clear();
        List.copyOf(watchers).forEach(this::fail);
      }
    }
  }

  private <T> void whenRead(CompletableFuture<T> answer, Consumer<T> then) {
    loop.whenDone(answer, (result, _) -> runOrFailWatchers(() -> then.accept(result)));
  }

  private void fail(Watcher watcher) {
    remove(watcher);
    loop.execute(watcher::onFailure);
  }

  // ---- the feed ----

  private void read() {
    if (reading || watchers.isEmpty()) {
      return;
    }
    readsPrevValues = prevValueWatchers > 0;
    readScope = scope == null ? EVERYTHING : scope;
    long startNanos = loop.nanoTime();
    var answer =
        smallPolls
            ? history.next(cursor, readScope, readsPrevValues, CallOptions.DEFAULT)
            : history.read(cursor, readScope, readsPrevValues);
    reading = true;
    whenRead(
        answer,
        result -> {
          reading = false;
          if (result instanceof HistoryReader.Batch batch) {
            advance(batch);
            read();
          } else if (result instanceof HistoryReader.Compacted compacted) {
            skipCompactedHistory(compacted.oldest());
            read();
          } else {
            loop.retrySince(startNanos, () -> runOrFailWatchers(this::read));
          }
        });
  }

  private void advance(HistoryReader.Batch batch) {
    term = Math.max(term, batch.term());
    long from = nextRevision();
    boolean hasPrevValues = readsPrevValues;
    // Advances the cursor first, so that a watcher that a callback adds catches up on these events.
    cursor = batch.cursor();
    recent.add(from, nextRevision(), batch.events(), hasPrevValues, readScope);
    pauseOutsideScope(from);
    distribute(batch.events(), from, hasPrevValues);
    notifyListeners();
  }

  /** Pauses watchers that joined during this read and whose keys it did not cover. */
  private void pauseOutsideScope(long from) {
    if (readScope.equals(scope)) {
      return;
    }
    List<Watcher> outside = new ArrayList<>();
    live.forEach(set -> {
      if (!readScope.covers(set.interval)) {
        outside.addAll(set.watchers);
      }
    });
    outside.forEach(watcher -> pause(watcher, from));
  }

  /** Stops passing events to a watcher, which catches up from {@code from} once it is ready. */
  private void pause(Watcher watcher, long from) {
    removeLive(watcher);
    watcher.next = Math.max(watcher.next, from);
    watcher.state = Watcher.State.PAUSED;
    if (watcher.isReady()) {
      resume(watcher);
    }
  }

  /** Skips compacted history and cancels the watchers that lost events. */
  private void skipCompactedHistory(Cursor oldest) {
    long compactRevision = oldest.next();
    List<Watcher> compactedWatchers = new ArrayList<>();
    live.forEach(set ->
        set.watchers.forEach(watcher -> {
          if (Math.max(watcher.next, nextRevision()) < compactRevision) {
            compactedWatchers.add(watcher);
          }
        }));
    cursor = oldest;
    compactedWatchers.forEach(watcher -> cancelCompacted(watcher, compactRevision));
  }

  private void cancelCompacted(Watcher watcher, long compactRevision) {
    if (watcher.state != Watcher.State.REMOVED) {
      remove(watcher);
      watcher.onCompacted(compactRevision);
    }
  }

  /**
   * Delivers events, which begin at the position {@code from}, to the matching live watchers. Those
   * that the time slice does not reach catch up from {@link #recent}. If that had no room for the
   * events, there is no time slice, because each of those watchers would read them again.
   */
  private void distribute(List<Event> events, long from, boolean hasPrevValues) {
    long startNanos = loop.nanoTime();
    Set<WatcherSet> interested = new LinkedHashSet<>();
    for (Event event : events) {
      Consumer<WatcherSet> add =
          set -> {
            set.events.add(event);
            interested.add(set);
          };
      if (event.hasMovedIn()) {
        live.forEach(add); // marks the arrival of migrated slots, for all watchers
      } else {
        live.find(event.getKv().getKey(), add);
      }
    }
    for (WatcherSet set : interested) {
      List<Event> full = set.events;
      List<Event> plain = hasPrevValues ? withoutPrevious(full) : full;
      set.events = new ArrayList<>();
      for (Watcher watcher : List.copyOf(set.watchers)) {
        if (watcher.state == Watcher.State.LIVE) {
          boolean mayDeliver =
              (hasPrevValues || !watcher.wantsPrevValues)
                  && (recent.isEmpty() || loop.nanoTime() - startNanos < TIME_SLICE_NANOS);
          deliverOrPause(watcher, watcher.wantsPrevValues ? full : plain, from, mayDeliver);
        }
      }
    }
  }

  private static List<Event> withoutPrevious(List<Event> events) {
    return events.stream().map(event -> event.toBuilder().clearPrevKv().build()).toList();
  }

  private void deliverOrPause(Watcher watcher, List<Event> events, long from, boolean mayDeliver) {
    List<Event> unseen = events;
    if (events.getFirst().getKv().getModRevision() < watcher.next) {
      unseen =
          events.stream().filter(event -> event.getKv().getModRevision() >= watcher.next).toList();
    }
    if (unseen.isEmpty()) {
      return;
    }
    if (mayDeliver && watcher.isReady() && deliver(watcher, unseen, nextRevision() - 1)) {
      return;
    }
    pause(watcher, from);
  }

  /** Isolates a watcher's failure, even OutOfMemoryError, from the other watchers. */
  private boolean deliver(Watcher watcher, List<Event> events, long upTo) {
    try {
      return watcher.onEvents(events, upTo);
    } catch (Throwable e) {
      log.error("a watcher failed", e);
      fail(watcher);
      return true;
    }
  }

  private void addLive(Watcher watcher) {
    WatcherSet set = live.get(watcher.interval);
    if (set == null) {
      set = new WatcherSet(watcher.interval);
      live.add(watcher.interval, set);
    }
    set.watchers.add(watcher);
    watcher.state = Watcher.State.LIVE;
    watcher.leastLag = Long.MAX_VALUE;
    if (!listeners.isEmpty()) {
      loop.execute(this::notifyListeners);
    }
  }

  private void removeLive(Watcher watcher) {
    WatcherSet set = watcher.state == Watcher.State.LIVE ? live.get(watcher.interval) : null;
    if (set != null) {
      set.watchers.remove(watcher);
      if (set.watchers.isEmpty()) {
        live.remove(watcher.interval);
      }
    }
  }

  // ---- watchers behind the feed ----

  private void scheduleCatchUp() {
    if (!catchingUp) {
      catchingUp = true;
      loop.execute(() -> runOrFailWatchers(this::catchUp));
    }
  }

  private void catchUp() {
    long startNanos = loop.nanoTime();
    while (!resumed.isEmpty() && loop.nanoTime() - startNanos < TIME_SLICE_NANOS) {
      Watcher watcher = resumed.remove();
      if (watcher.state == Watcher.State.QUEUED) {
        if (watcher.next >= nextRevision()) {
          addLive(watcher);
        } else if (watcher.isReady()) {
          catchUp(watcher);
        } else {
          watcher.state = Watcher.State.PAUSED;
        }
      }
    }
    for (CatchUpQueue.Read read; (read = behind.next()) != null; ) {
      readForCatchUp(read);
    }
    if (loop.nanoTime() - startNanos >= TIME_SLICE_NANOS) {
      // A task would run before the loop has read its sockets again, but a timer does not.
      loop.after(/* delayNanos= */ 1, () -> runOrFailWatchers(this::catchUp));
    } else {
      catchingUp = false;
    }
  }

  private void catchUp(Watcher watcher) {
    RecentEvents.Missed missed = recent.missedBy(watcher);
    if (missed == null) {
      watcher.state = Watcher.State.READING;
      behind.add(watcher);
    } else {
      watcher.state = Watcher.State.PAUSED;
      finishReading(watcher, missed.events(), missed.next());
    }
  }

  private void readForCatchUp(CatchUpQueue.Read read) {
    Watcher first = read.watchers().getFirst();
    // Short pages delay other requests less, but a distant replica's may not keep up with writes.
    long lag = nextRevision() - first.next;
    boolean inShortPages = lag <= first.leastLag;
    first.leastLag = Math.min(lag, first.leastLag);
    boolean withPrevious = read.watchers().stream().anyMatch(watcher -> watcher.wantsPrevValues);
    CompletableFuture<HistoryReader.Result> answer;
    try {
      answer =
          history.readPast(cursor.at(first.next), read.intervals(), withPrevious, inShortPages);
    } catch (RuntimeException e) {
      behind.finish(read);
      throw e;
    }
    whenRead(
        answer,
        result -> {
          behind.finish(read);
          for (Watcher watcher : read.watchers()) {
            if (watcher.state == Watcher.State.READING) {
              onCatchUpRead(watcher, result, /* isShared= */ read.intervals().size() > 1);
            }
          }
          scheduleCatchUp();
          notifyListeners();
        });
  }

  /**
   * Passes a read's result to one of its watchers, unless the read has not reached its position.
   */
  private void onCatchUpRead(Watcher watcher, HistoryReader.Result result, boolean isShared) {
    if (result instanceof HistoryReader.Batch batch) {
      if (watcher.next <= batch.cursor().next()) {
        List<Event> events = RecentEvents.matchingEvents(watcher, batch.events());
        stopReading(watcher, CatchUpQueue.isBusy(events));
        finishReading(watcher, events, batch.cursor().next());
      }
    } else if (!(result instanceof HistoryReader.Compacted compacted)) {
      stopReading(watcher, watcher.isBusy);
      loop.retry(() -> resume(watcher));
    } else if (watcher.next < compacted.oldest().next() && isShared) {
      // The cause may be a revision that is too large only with the keys of another watcher.
      stopReading(watcher, /* isBusy= */ true);
      resume(watcher);
    } else if (watcher.next < compacted.oldest().next()) {
      cancelCompacted(watcher, compacted.oldest().next());
    }
  }

  private void stopReading(Watcher watcher, boolean isBusy) {
    behind.remove(watcher);
    watcher.isBusy = isBusy;
    watcher.state = Watcher.State.PAUSED;
  }

  private void finishReading(Watcher watcher, List<Event> events, long next) {
    // A watcher that is no longer ready reads these events again later.
    if (events.isEmpty() || (watcher.isReady() && deliver(watcher, events, next - 1))) {
      watcher.next = next;
      resume(watcher);
    }
  }

  private void notifyListeners() {
    List.copyOf(listeners).forEach(Runnable::run);
  }
}
