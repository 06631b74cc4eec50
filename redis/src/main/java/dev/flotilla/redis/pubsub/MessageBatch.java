package dev.flotilla.redis.pubsub;

import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the messages of one page of events for each subscriber. Subscribers that get the same
 * messages share one {@link Broadcast}, so the memory of a burst does not grow with their number.
 */
final class MessageBatch {
  /** Bounds the lists that are collected, which take four bytes for each delivery. */
  private static final int MAX_DELIVERIES = 1 << 20;

  private final Map<Subscriber.Connection, List<Reply>> unsent = new LinkedHashMap<>();
  private int deliveries;

  void add(Subscriber.Connection receiver, Reply message) {
    unsent.computeIfAbsent(receiver, _ -> new ArrayList<>(1)).add(message);
    if (++deliveries == MAX_DELIVERIES) {
      flush();
    }
  }

  void flush() {
    Map<SameMessages, Broadcast> shared = new LinkedHashMap<>();
    unsent.forEach((receiver, messages) ->
        receiver.push(
            shared.computeIfAbsent(new SameMessages(messages), _ -> new Broadcast(messages))));
    unsent.clear();
    deliveries = 0;
  }

  /** Compares messages by identity, which does not read their contents. */
  private record SameMessages(List<Reply> messages) {
    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean equals(Object other) {
      if (!(other instanceof SameMessages same) || same.messages.size() != messages.size()) {
        return false;
      }
      for (int i = 0; i < messages.size(); i++) {
        if (messages.get(i) != same.messages.get(i)) {
          return false;
        }
      }
      return true;
    }

    @Override
    public int hashCode() {
      int hash = 0;
      for (Reply message : messages) {
        hash = 31 * hash + System.identityHashCode(message);
      }
      return hash;
    }
  }
}
