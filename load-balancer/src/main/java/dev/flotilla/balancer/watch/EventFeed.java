package dev.flotilla.balancer.watch;

import dev.flotilla.client.history.TaskLoop;
import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.client.routing.MvccService;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.range.KeyInterval;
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
 * Reads a group's history once for all watchers, restricted to the key range that spans all
 * watches. The cost of an event depends only on the watchers that match it.
 *
 * <p>A watcher that starts in the past or falls behind uses separate catch-up reads, so slow
 * watchers need no queue. The number of concurrent catch-up reads is limited.
 *
 * <p>All methods must be called on the loop, except {@link #reach}.
 */
public final class EventFeed {
  private static final Logger log = LoggerFactory.getLogger(EventFeed.class);

  /** Maximum number of concurrent catch-up reads. Each holds a page of about 1 MiB. */
  private static final int MAX_READING = 16;

  /** Time slice for catch-up work before it yields to other tasks of the loop. */
  private static final long TIME_SLICE_NANOS = 1_000_000L;

  private static final KeyInterval EVERYTHING = KeyInterval.ofPrefix(ByteString.EMPTY);

  private static final long MAX_REACH_NANOS = 1_000_000_000L;

  /** Watchers of the same interval get the same events. */
  private static final class WatcherSet {
    final KeyInterval interval;
    final Set<Watcher> watchers = new LinkedHashSet<>();
    List<Event> events = new ArrayList<>();

    WatcherSet(KeyInterval interval) {
      this.interval = interval;
    }
  }

  private final MvccService service;
  private final int group;
  private final TaskLoop loop;
  private final IntervalIndex<WatcherSet> live;
  private final Deque<Watcher> behind = new ArrayDeque<>();
  private final Set<Runnable> listeners = new LinkedHashSet<>();

  private int watchers;
  private int watchersOfPrevious;
  private int readers;
  private boolean catchingUp;
  private boolean reading;

  /** The revision and offset of the next read. */
  private EventPage position = EventPage.getDefaultInstance();

  /** Highest log index read so far. A replica must apply it before answering. */
  private long index;

  /** Whether all events up to {@code index} have been read. */
  private boolean upToDate;

  /** Events of a revision that fills more than one page. */
  private List<Event> partialRevision = new ArrayList<>();

  /** Whether the current read includes previous values. */
  private boolean withPrevious;

  /**
   * Spans the intervals of all watchers since the feed was last idle. Null before the first
   * watcher.
   */
  private @Nullable KeyInterval scope;

  /** The key range of the current read. */
  private KeyInterval readScope = EVERYTHING;

  private final RecentEvents recent = new RecentEvents();
  private long term;

  public EventFeed(MvccService service, int group, TaskLoop loop) {
    this.service = service;
    this.group = group;
    this.loop = loop;
    this.live = new IntervalIndex<>(loop.environment().random());
  }

  /** All events before this revision have been given to the live watchers. */
  public long nextRevision() {
    return position.getNextRevision();
  }

  /** Whether the watcher has received all its events up to this revision. */
  public boolean hasSeen(Watcher watcher, long revision) {
    return watcher.next > revision
        || (watcher.state == Watcher.State.LIVE && nextRevision() > revision);
  }

  /** The highest term reported by any replica. */
  public long term() {
    return term;
  }

  /**
   * Adds a watcher. No callback runs before this method returns.
   *
   * @param now a fresh read of the store's state; an idle feed starts from it
   */
  public void add(Watcher watcher, MvccAnswer.Read now) {
    if (watchers == 0 && !reading) {
      position = EventPage.newBuilder().setNextRevision(now.result().getRevision() + 1).build();
      partialRevision = new ArrayList<>();
      index = now.index();
      upToDate = true;
      scope = null;
    }
    scope = scope == null ? watcher.interval : scope.span(watcher.interval);
    term = Math.max(term, now.term());
    watchers++;
    watchersOfPrevious += watcher.previous ? 1 : 0;
    long oldest = Math.max(1, now.result().getCompactRevision());
    if (watcher.next < oldest) {
      loop.execute(() -> cancelCompacted(watcher, oldest));
    } else {
      resume(watcher);
      read();
    }
  }

  public void remove(Watcher watcher) {
    if (watcher.state == Watcher.State.GONE) {
      return;
    }
    leave(watcher);
    watcher.state = Watcher.State.GONE;
    watchers--;
    watchersOfPrevious -= watcher.previous ? 1 : 0;
  }

  /** Resumes a paused watcher. */
  public void resume(Watcher watcher) {
    if (watcher.state == Watcher.State.PAUSED) {
      watcher.state = Watcher.State.QUEUED;
      behind.add(watcher);
      catchUpSoon();
    }
  }

  /**
   * Completes when the feed has read all events before a revision, or after one second. Compaction
   * waits for this, so that live watchers lose no events.
   */
  public CompletableFuture<@Nullable Void> reach(long revision) {
    CompletableFuture<@Nullable Void> reached = new CompletableFuture<>();
    Runnable listener =
        new Runnable() {
          @Override
          public void run() {
            if (watchers == 0 || nextRevision() >= revision || reached.isDone()) {
              ignore(this);
              reached.complete(null);
            }
          }
        };
    loop.execute(() -> {
      listen(listener);
      listener.run();
      if (!reached.isDone()) {
        loop.after(
            MAX_REACH_NANOS,
            () -> {
              reached.complete(null);
              listener.run();
            });
      }
    });
    return reached;
  }

  /** Calls the listener whenever the feed or a watcher has advanced. */
  public void listen(Runnable listener) {
    listeners.add(listener);
  }

  public void ignore(Runnable listener) {
    listeners.remove(listener);
  }

  // ---- the feed ----

  private void read() {
    if (reading || watchers == 0) {
      return;
    }
    reading = true;
    if (position.getNextOffset() == 0) {
      withPrevious = watchersOfPrevious > 0; // fixed for all pages of a revision
      readScope = scope == null ? EVERYTHING : scope;
    }
    long startNanos = loop.nanoTime();
    send(
        eventsOf(readScope, position.getNextRevision(), position.getNextOffset(), withPrevious),
        upToDate ? index + 1 : index,
        answer -> {
          reading = false;
          if (answer != null) {
            advance(answer);
            read();
          } else if (loop.nanoTime() - startNanos > TaskLoop.RETRY_NANOS) {
            read(); // the long poll timed out
          } else {
            loop.retry(this::read);
          }
        });
  }

  private void advance(MvccAnswer.Read answer) {
    QueryResult result = answer.result();
    index = Math.max(index, answer.index());
    term = Math.max(term, answer.term());
    if (result.getStatus() == Status.STATUS_COMPACTED) {
      skipCompactedHistory(result.getCompactRevision());
      return;
    }
    EventPage page = result.getEvents();
    long from = nextRevision();
    // Advanced before any callback, so that a watcher added by one catches up on these events.
    position = page.toBuilder().clearEvents().build();
    upToDate = page.getNextRevision() > result.getRevision();
    partialRevision.addAll(page.getEventsList());
    if (page.getNextOffset() == 0) {
      List<Event> events = partialRevision;
      partialRevision = new ArrayList<>();
      recent.add(from, nextRevision(), events, withPrevious, readScope);
      pauseOutsideScope(from);
      distribute(events, from, withPrevious);
    }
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

  /** Detaches a watcher from the feed. It catches up from this revision when it is ready. */
  private void pause(Watcher watcher, long from) {
    leave(watcher);
    watcher.next = Math.max(watcher.next, from);
    watcher.state = Watcher.State.PAUSED;
    if (watcher.isReady()) {
      resume(watcher);
    }
  }

  private static Query eventsOf(KeyInterval keys, long revision, int offset, boolean previous) {
    ReadEvents.Builder events =
        ReadEvents.newBuilder()
            .setRevision(revision)
            .setOffset(offset)
            .setKey(keys.start())
            .setRangeEnd(keys.end() == null ? KeyInterval.UNBOUNDED : keys.end())
            .setPrevKv(previous);
    return Query.newBuilder().setEvents(events).build();
  }

  /** Skips compacted history and cancels the watchers that lost events. */
  private void skipCompactedHistory(long compactRevision) {
    List<Watcher> compactedWatchers = new ArrayList<>();
    live.forEach(set ->
        set.watchers.forEach(watcher -> {
          if (Math.max(watcher.next, nextRevision()) < compactRevision) {
            compactedWatchers.add(watcher);
          }
        }));
    position = EventPage.newBuilder().setNextRevision(compactRevision).build();
    partialRevision = new ArrayList<>();
    upToDate = false;
    compactedWatchers.forEach(watcher -> cancelCompacted(watcher, compactRevision));
  }

  private void cancelCompacted(Watcher watcher, long compactRevision) {
    if (watcher.state != Watcher.State.GONE) {
      remove(watcher);
      watcher.compacted(compactRevision);
    }
  }

  /**
   * @param from the feed's position before these events
   * @param previous whether the events include previous values
   */
  private void distribute(List<Event> events, long from, boolean previous) {
    Set<WatcherSet> interested = new LinkedHashSet<>();
    for (Event event : events) {
      live.find(
          event.getKv().getKey(),
          set -> {
            set.events.add(event);
            interested.add(set);
          });
    }
    for (WatcherSet set : interested) {
      List<Event> full = set.events;
      List<Event> plain = previous ? withoutPrevious(full) : full;
      set.events = new ArrayList<>();
      for (Watcher watcher : List.copyOf(set.watchers)) {
        if (watcher.state == Watcher.State.LIVE) {
          boolean complete = previous || !watcher.previous;
          deliverOrPause(watcher, watcher.previous ? full : plain, from, complete);
        }
      }
    }
  }

  private static List<Event> withoutPrevious(List<Event> events) {
    return events.stream().map(event -> event.toBuilder().clearPrevKv().build()).toList();
  }

  private void deliverOrPause(Watcher watcher, List<Event> events, long from, boolean complete) {
    List<Event> unseen = events;
    if (events.getFirst().getKv().getModRevision() < watcher.next) {
      unseen =
          events.stream().filter(event -> event.getKv().getModRevision() >= watcher.next).toList();
    }
    if (unseen.isEmpty()) {
      return;
    }
    if (complete && watcher.isReady() && deliver(watcher, unseen, nextRevision() - 1)) {
      return;
    }
    pause(watcher, from);
  }

  /** Isolates a watcher's failure, even OutOfMemoryError, from the other watchers. */
  private boolean deliver(Watcher watcher, List<Event> events, long upTo) {
    try {
      return watcher.take(events, upTo);
    } catch (Throwable e) {
      log.error("a watcher failed", e);
      remove(watcher);
      loop.execute(watcher::failed);
      return true;
    }
  }

  private void join(Watcher watcher) {
    WatcherSet set = live.get(watcher.interval);
    if (set == null) {
      set = new WatcherSet(watcher.interval);
      live.add(watcher.interval, set);
    }
    set.watchers.add(watcher);
    watcher.state = Watcher.State.LIVE;
    if (!listeners.isEmpty()) {
      loop.execute(this::notifyListeners);
    }
  }

  private void leave(Watcher watcher) {
    WatcherSet set = watcher.state == Watcher.State.LIVE ? live.get(watcher.interval) : null;
    if (set != null) {
      set.watchers.remove(watcher);
      if (set.watchers.isEmpty()) {
        live.remove(watcher.interval);
      }
    }
  }

  // ---- watchers behind the feed ----

  private void catchUpSoon() {
    if (!catchingUp && readers < MAX_READING && !behind.isEmpty()) {
      catchingUp = true;
      loop.execute(this::catchUp);
    }
  }

  private void catchUp() {
    long startNanos = loop.nanoTime();
    while (readers < MAX_READING
        && !behind.isEmpty()
        && loop.nanoTime() - startNanos < TIME_SLICE_NANOS) {
      Watcher watcher = behind.remove();
      if (watcher.state == Watcher.State.QUEUED) {
        if (watcher.next >= nextRevision()) {
          join(watcher);
        } else if (watcher.isReady()) {
          catchUp(watcher);
        } else {
          watcher.state = Watcher.State.PAUSED;
        }
      }
    }
    catchingUp = false;
    catchUpSoon();
  }

  private void catchUp(Watcher watcher) {
    RecentEvents.Missed missed = recent.missedBy(watcher);
    if (missed == null) {
      watcher.state = Watcher.State.READING;
      readers++;
      readForCatchUp(watcher, watcher.next, 0, new ArrayList<>());
    } else {
      watcher.state = Watcher.State.PAUSED;
      finishReading(watcher, missed.events(), missed.next());
    }
  }

  private void readForCatchUp(Watcher watcher, long revision, int offset, List<Event> events) {
    send(
        eventsOf(watcher.interval, revision, offset, watcher.previous),
        index,
        answer -> {
          EventPage page = answer == null ? null : answer.result().getEvents();
          if (page != null && page.getNextOffset() != 0 && watcher.state == Watcher.State.READING) {
            events.addAll(page.getEventsList());
            readForCatchUp(watcher, page.getNextRevision(), page.getNextOffset(), events);
            return;
          }
          readers--;
          if (watcher.state == Watcher.State.READING) {
            watcher.state = Watcher.State.PAUSED;
            if (page == null) {
              loop.retry(() -> resume(watcher));
            } else if (answer.result().getStatus() == Status.STATUS_COMPACTED) {
              cancelCompacted(watcher, answer.result().getCompactRevision());
            } else {
              events.addAll(page.getEventsList());
              finishReading(watcher, events, page.getNextRevision());
            }
          }
          catchUpSoon();
          notifyListeners();
        });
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

  /**
   * @param minIndex log index that the answering replica has applied
   * @param then gets the answer, or null when there was none, on the loop
   */
  private void send(Query query, long minIndex, Consumer<MvccAnswer.@Nullable Read> then) {
    MvccRequest request = new MvccRequest.Read(group, query, Consistency.STALE, minIndex, true);
    loop.whenDone(
        service.execute(request, CallOptions.DEFAULT),
        (answer, _) ->
            then.accept(answer instanceof MvccAnswer.Read read && isUsable(read) ? read : null));
  }

  private static boolean isUsable(MvccAnswer.Read answer) {
    Status status = answer.result().getStatus();
    return status == Status.STATUS_OK || status == Status.STATUS_COMPACTED;
  }
}
