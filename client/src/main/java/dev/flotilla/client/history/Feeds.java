package dev.flotilla.client.history;

import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.List;

/**
 * The per-group change feeds from which watches get their events. A balancer's implementation
 * shares one read among all its watches, whereas {@link DirectFeeds} reads separately for each. All
 * methods and callbacks run on the watches' event loop.
 */
public interface Feeds {
  /**
   * Subscribes to a group's events for a key range. No callback runs before this method returns.
   *
   * @param from the first log index to deliver
   * @param state the newest and oldest log index ("revision") in the group's history of events, as
   *     returned for {@link HistoryReader#REVISION_RANGE_QUERY}
   */
  Subscription subscribe(
      int group, KeyInterval keys, long from, MvccAnswer.Read state, Subscriber subscriber);

  interface Subscriber {
    /** If this returns false, the subscriber must call {@link Subscription#resume} later. */
    boolean isReady();

    /**
     * Receives the next events.
     *
     * @param events the events of whole log entries, in order and not empty, including the marker
     *     event that the group records whenever slots migrate to it, whatever the key range
     * @param next the first log index that the events do not cover
     */
    void onEvents(List<Event> events, long next);

    /** Called when the subscription ends because its next events have been compacted. */
    void onCompacted();

    /** Called when the subscription ends because {@link #onEvents} threw. */
    void onFailure();
  }

  interface Subscription {
    /** Returns a log index before which all events have been delivered. The index may lag. */
    long next();

    void resume();

    void close();
  }
}
