package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.Channels;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The index from channels and patterns to their subscribers at this balancer. Only the engine loop
 * (the one event loop that owns the state shared by all Redis connections) modifies the index.
 * Scripts count subscribers on other threads, so modifications and counts are synchronized.
 */
final class Subscriptions implements Channels {
  private static final Reply MESSAGE = Reply.bulk("message");
  private static final Reply PATTERN_MESSAGE = Reply.bulk("pmessage");

  private static final Reply SHARDED_MESSAGE = Reply.bulk("smessage");

  /**
   * The maximum encoded size of a count, including the length prefixes of the count and of its
   * channel name.
   */
  private static final int COUNT_BYTES = 12;

  private record Audience(Predicate<ByteString> matcher, Set<Subscriber> subscribers) {}

  private final Map<ByteString, Audience> channels = new LinkedHashMap<>();
  private final Map<ByteString, Audience> patterns = new LinkedHashMap<>();
  private final Map<ByteString, Audience> sharded = new LinkedHashMap<>();

  /** The number of subscriptions per {@link MessageLog}, keyed by the log's head (first) key. */
  private final Map<ByteString, Integer> byHead = new LinkedHashMap<>();

  /** Counts the subscribers at the other balancers. */
  final SubscriberCensus census;

  private long bytes;
  private int ofKeyEvents;

  Subscriptions(KvService router, TaskLoop loop) {
    census = new SubscriberCensus(router, loop, this);
  }

  /**
   * Returns the number of subscribers per channel, limited to an encoded size of {@code maxBytes}.
   * Ordinary and sharded channels each get half of that size, oldest channels first.
   */
  synchronized Map<Topic, Integer> counts(int maxBytes) {
    Map<Topic, Integer> counts = new LinkedHashMap<>();
    for (Topic.Kind kind : List.of(Topic.Kind.CHANNEL, Topic.Kind.SHARDED_CHANNEL)) {
      int room = maxBytes / 2;
      for (Map.Entry<ByteString, Audience> each :
          (kind == Topic.Kind.CHANNEL ? channels : sharded).entrySet()) {
        if (each.getKey().size() > maxBytes / 8) {
          continue; // such a long name would displace many other channels
        }
        room -= each.getKey().size() + COUNT_BYTES;
        if (room < 0) {
          break;
        }
        counts.put(new Topic(each.getKey(), kind), each.getValue().subscribers.size());
      }
    }
    return counts;
  }

  /**
   * Returns the cluster-wide subscriber count. This method is not synchronized, to avoid a
   * deadlock: {@link SubscriberCensus} calls this class while holding its own monitor.
   */
  @Override
  public long subscribersEverywhere(ByteString channel, boolean isSharded) {
    return isSharded
        ? shardedSubscribers(channel)
            + census.elsewhere(new Topic(channel, Topic.Kind.SHARDED_CHANNEL))
        : subscribers(channel) + census.elsewhere(new Topic(channel, Topic.Kind.CHANNEL));
  }

  synchronized void add(Topic topic, Subscriber subscriber) {
    mapOf(topic)
        .computeIfAbsent(topic.name(), _ -> new Audience(topic.matcher(), new LinkedHashSet<>()))
        .subscribers
        .add(subscriber);
    bytes += topic.bytes();
    ofKeyEvents += KeyEvents.concerns(topic) ? 1 : 0;
    byHead.merge(topic.head(), 1, Integer::sum);
  }

  synchronized void remove(Topic topic, Subscriber subscriber) {
    Audience audience = mapOf(topic).get(topic.name());
    if (audience != null && audience.subscribers.remove(subscriber)) {
      bytes -= topic.bytes();
      ofKeyEvents -= KeyEvents.concerns(topic) ? 1 : 0;
      byHead.computeIfPresent(topic.head(), (_, count) -> count == 1 ? null : count - 1);
      if (audience.subscribers.isEmpty()) {
        mapOf(topic).remove(topic.name());
      }
    }
  }

  private Map<ByteString, Audience> mapOf(Topic topic) {
    return switch (topic.kind()) {
      case CHANNEL -> channels;
      case PATTERN -> patterns;
      case SHARDED_CHANNEL -> sharded;
    };
  }

  synchronized long bytes() {
    return bytes;
  }

  boolean isEmpty(boolean ofSharded) {
    return ofSharded ? sharded.isEmpty() : channels.isEmpty() && patterns.isEmpty();
  }

  boolean wantsKeyEvents() {
    return ofKeyEvents > 0;
  }

  boolean listensTo(ByteString head) {
    return byHead.containsKey(head);
  }

  /**
   * Returns the subscribers of sharded channels if {@code ofSharded} is true, and otherwise those
   * of ordinary channels and patterns.
   */
  List<Subscriber> all(boolean ofSharded) {
    Set<Subscriber> all = new LinkedHashSet<>();
    (ofSharded ? List.of(sharded) : List.of(channels, patterns))
        .forEach(map -> map.values().forEach(audience -> all.addAll(audience.subscribers)));
    return List.copyOf(all);
  }

  /**
   * Delivers a message to the subscribers of the channel and of all matching patterns.
   *
   * @param about the stored key that the message reveals, if any
   */
  void deliver(ByteString channel, ByteString message, @Nullable ByteString about) {
    Audience direct = channels.get(channel);
    if (direct != null) {
      send(direct, channel, about, List.of(MESSAGE, Reply.bulk(channel), Reply.bulk(message)));
    }
    // Collect the matches first, because delivery may disconnect a subscriber, which modifies the
    // maps.
    List<Map.Entry<ByteString, Audience>> matches = new ArrayList<>(0);
    for (Map.Entry<ByteString, Audience> pattern : patterns.entrySet()) {
      if (pattern.getValue().matcher.test(channel)) {
        matches.add(Map.entry(pattern.getKey(), pattern.getValue()));
      }
    }
    for (Map.Entry<ByteString, Audience> match : matches) {
      List<Reply> items =
          List.of(
              PATTERN_MESSAGE,
              Reply.bulk(match.getKey()),
              Reply.bulk(channel),
              Reply.bulk(message));
      send(match.getValue(), channel, about, items);
    }
  }

  void deliverSharded(ByteString channel, ByteString message) {
    Audience audience = sharded.get(channel);
    if (audience != null) {
      send(
          audience,
          channel,
          null,
          List.of(SHARDED_MESSAGE, Reply.bulk(channel), Reply.bulk(message)));
    }
  }

  private void send(
      Audience audience, ByteString channel, @Nullable ByteString about, List<Reply> items) {
    Reply push = new Reply.Push(items);
    ByteString rightsKey = MessageLog.rightsKey(channel);
    for (Subscriber subscriber : List.copyOf(audience.subscribers)) {
      subscriber.receive(push, rightsKey, about);
    }
  }

  @Override
  public synchronized long receivers(ByteString channel) {
    long count = subscribers(channel);
    for (Audience audience : patterns.values()) {
      count += audience.matcher.test(channel) ? audience.subscribers.size() : 0;
    }
    return count;
  }

  private synchronized long subscribers(ByteString channel) {
    Audience audience = channels.get(channel);
    return audience == null ? 0 : audience.subscribers.size();
  }

  @Override
  public synchronized List<ByteString> names() {
    return List.copyOf(channels.keySet());
  }

  @Override
  public synchronized long patterns() {
    return patterns.size();
  }

  @Override
  public synchronized long shardedSubscribers(ByteString channel) {
    Audience audience = sharded.get(channel);
    return audience == null ? 0 : audience.subscribers.size();
  }

  @Override
  public synchronized List<ByteString> shardedNames() {
    return List.copyOf(sharded.keySet());
  }
}
