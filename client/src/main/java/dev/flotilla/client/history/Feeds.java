package dev.flotilla.client.history;

import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.KeyInterval;
import java.util.List;

/**
 * Supplies watches with the events of single groups. A balancer shares one read among all its
 * watches; {@link DirectFeeds} reads for each. Everything runs on the watches' loop.
 */
public interface Feeds {
  /**
   * No callback runs before this method returns.
   *
   * @param from the first log index wanted
   * @param state an answer of the group to {@link HistoryReader#STATE}
   */
  Subscription subscribe(
      int group, KeyInterval keys, long from, MvccAnswer.Read state, Subscriber subscriber);

  interface Subscriber {
    /** Whether it takes events now. If not, it calls {@link Subscription#resume} later. */
    boolean isReady();

    /**
     * @param events of whole log entries, in order and not empty, with the markers of all moves
     * @param next the first log index that they do not cover
     */
    void take(List<Event> events, long next);

    /** The subscription has ended because its next events are gone. */
    void compacted();

    /** The subscription has ended because {@link #take} threw. */
    void failed();
  }

  interface Subscription {
    /** All events before this log index have been taken. It may lag behind {@code take}. */
    long next();

    void resume();

    void close();
  }
}
