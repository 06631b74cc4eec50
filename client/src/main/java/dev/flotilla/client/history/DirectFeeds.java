package dev.flotilla.client.history;

import dev.flotilla.client.history.HistoryReader.Cursor;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.range.KeyInterval;
import org.jspecify.annotations.Nullable;

/**
 * Change feeds that poll a group's history of changes separately for each subscription, instead of
 * sharing one poll among them. This suits a process with few watches.
 */
public record DirectFeeds(
    MvccService service, TaskLoop loop, CallOptions options, EventFilter filter) implements Feeds {

  public DirectFeeds(MvccService service, TaskLoop loop, CallOptions options) {
    this(service, loop, options, EventFilter.NONE);
  }

  @Override
  public Subscription subscribe(
      int group, KeyInterval keys, long from, MvccAnswer.Read groupState, Subscriber subscriber) {
    // Read on a replica that is at least as current as the one that reported groupState.
    Poller poller =
        new Poller(
            new HistoryReader(service, group, options, filter),
            keys,
            Cursor.after(groupState).at(from),
            subscriber);
    loop.execute(poller::resume);
    return poller;
  }

  private final class Poller implements Subscription {
    private final HistoryReader reader;
    private final KeyInterval keys;
    private final Subscriber subscriber;
    private Cursor cursor;

    /** The batch that has been read but not yet delivered, if any. */
    private HistoryReader.@Nullable Batch undelivered;

    private boolean reading;
    private boolean closed;

    Poller(HistoryReader reader, KeyInterval keys, Cursor cursor, Subscriber subscriber) {
      this.reader = reader;
      this.keys = keys;
      this.cursor = cursor;
      this.subscriber = subscriber;
    }

    @Override
    public long next() {
      return cursor.next();
    }

    @Override
    public void resume() {
      HistoryReader.Batch batch = undelivered;
      if (batch != null && !closed && (batch.events().isEmpty() || subscriber.isReady())) {
        undelivered = null;
        cursor = batch.cursor();
        deliver(batch);
      } else if (!filter.equals(EventFilter.NONE)) {
        // A balancer may have thousands of filtered watches, and cannot keep a page for each.
        undelivered = null;
      }
      if (!closed && !reading && undelivered == null && subscriber.isReady()) {
        read();
      }
    }

    private void deliver(HistoryReader.Batch batch) {
      try {
        if (!batch.events().isEmpty()) {
          subscriber.onEvents(batch.events(), cursor.next());
        }
      } catch (RuntimeException e) {
        close();
        subscriber.onFailure();
        throw e;
      }
    }

    private void read() {
      reading = true;
      long startNanos = loop.nanoTime();
      loop.whenDone(
          reader.next(cursor, keys, /* withPrevious= */ false, options),
          (result, ignored) -> {
            reading = false;
            if (closed) {
              return;
            }
            if (result instanceof HistoryReader.Batch batch) {
              undelivered = batch;
              resume();
            } else if (result instanceof HistoryReader.Compacted) {
              close();
              subscriber.onCompacted();
            } else {
              // Retry after a pause, unless the failed read has already taken that long.
              loop.retrySince(startNanos, this::resume);
            }
          });
    }

    @Override
    public void close() {
      closed = true;
      undelivered = null;
    }
  }
}
