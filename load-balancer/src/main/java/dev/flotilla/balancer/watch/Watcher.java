package dev.flotilla.balancer.watch;

import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.List;

/**
 * A subscriber to the change events of a key interval. An {@link EventFeed} calls its methods on
 * the feed's event loop. A watcher has no queue, only a position in the group's history.
 */
public abstract class Watcher {
  enum State {
    /** Receives events directly from the feed. */
    LIVE,
    /** Is behind the feed, and waits for a catch-up read of the events that it has missed. */
    QUEUED,
    /** Is in the {@link CatchUpQueue}. */
    READING,
    /** Cannot accept events now. */
    PAUSED,
    REMOVED
  }

  protected final KeyInterval interval;

  /** Whether events include previous values. */
  protected final boolean wantsPrevValues;

  /** The first undelivered revision. Not updated while the watcher is live. */
  long next;

  /** The fewest revisions by which a catch-up read was behind the feed, since this was live. */
  long leastLag = Long.MAX_VALUE;

  /** Whether this watcher's last catch-up read was one that others should not share. */
  boolean isBusy;

  State state = State.PAUSED;

  protected Watcher(KeyInterval interval, boolean wantsPrevValues, long next) {
    this.interval = interval;
    this.wantsPrevValues = wantsPrevValues;
    this.next = next;
  }

  /** The first undelivered revision. Not updated while the watcher is live. */
  public final long nextRevision() {
    return next;
  }

  /** Whether this watcher has caught up with the feed. */
  public final boolean isCaughtUp() {
    return state == State.LIVE;
  }

  /** Whether this watcher accepts events. If not, it must call {@link EventFeed#resume} later. */
  protected abstract boolean isReady();

  /**
   * Receives all events from this watcher's position up to a revision. A watcher that rejects them
   * must also stop being ready.
   *
   * @param events in order, not empty, complete revisions only
   * @param upTo the last revision covered
   * @return whether the events were accepted
   */
  protected abstract boolean onEvents(List<Event> events, long upTo);

  /**
   * Called after the watcher was removed because {@link #onEvents} or the feed threw an exception.
   * The implementation must notify the client.
   */
  protected abstract void onFailure();

  /** Called after the watcher was removed because its position was compacted. */
  protected abstract void onCompacted(long compactRevision);
}
