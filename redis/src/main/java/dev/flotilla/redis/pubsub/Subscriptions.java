package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.Channels;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The index from channels and patterns to their subscribers at this balancer. Only the engine loop
 * modifies it, but scripts count on other threads, so both operations are synchronized.
 */
final class Subscriptions implements Channels {
  private static final Reply MESSAGE = Reply.bulk("message");
  private static final Reply PATTERN_MESSAGE = Reply.bulk("pmessage");

  private static final Reply SHARDED_MESSAGE = Reply.bulk("smessage");

  /** The maximum encoded size of one of the {@link #counts}, with both length prefixes. */
  private static final int COUNT_BYTES = 12;

  /**
   * A message above this size is sent in a batch of its own, so that its receivers share it even if
   * their other messages differ.
   */
  private static final int MAX_BATCHED_BYTES = 4 << 10;

  private final Map<ByteString, Set<Subscriber>> channels = new LinkedHashMap<>();
  private final Map<ByteString, Set<Subscriber>> patterns = new LinkedHashMap<>();
  private final Map<ByteString, Set<Subscriber>> sharded = new LinkedHashMap<>();
  private final PatternIndex patternIndex = new PatternIndex();

  /** The number of subscriptions per head of a {@link MessageLog}. */
  private final Map<ByteString, Integer> countByHead = new LinkedHashMap<>();

  final SubscriberCounter counter;

  private final MessageBatch batch = new MessageBatch();

  /** The number of subscriptions whose topic can match a keyspace notification. */
  private int keyEventSubscriptions;

  /** Is told of each topic whose number of subscribers has changed. */
  private final Consumer<Topic> changeListener;

  Subscriptions(KvService router, TaskLoop loop, Consumer<Topic> changeListener) {
    this.changeListener = changeListener;
    counter = new SubscriberCounter(router, loop, this);
  }

  /**
   * Returns the number of subscribers per channel for the other balancers, in up to {@code
   * maxBytes} when encoded. Ordinary and sharded channels each get half, oldest first.
   */
  synchronized Map<Topic, Integer> counts(int maxBytes) {
    Map<Topic, Integer> counts = new LinkedHashMap<>();
    for (Topic.Kind kind : List.of(Topic.Kind.CHANNEL, Topic.Kind.SHARDED_CHANNEL)) {
      int remainingBytes = maxBytes / 2;
      for (Map.Entry<ByteString, Set<Subscriber>> entry :
          (kind == Topic.Kind.CHANNEL ? channels : sharded).entrySet()) {
        if (entry.getKey().size() > maxBytes / 8) {
          continue; // such a long name would displace many other channels
        }
        remainingBytes -= entry.getKey().size() + COUNT_BYTES;
        if (remainingBytes < 0) {
          break;
        }
        counts.put(new Topic(entry.getKey(), kind), entry.getValue().size());
      }
    }
    return counts;
  }

  /**
   * Returns the cluster-wide subscriber count. This method is not synchronized, to avoid a
   * deadlock: {@link SubscriberCounter} calls this class while holding its own monitor.
   */
  @Override
  public long clusterSubscribers(ByteString channel, boolean isSharded) {
    return isSharded
        ? shardedSubscribers(channel)
            + counter.remoteCount(new Topic(channel, Topic.Kind.SHARDED_CHANNEL))
        : subscribers(channel) + counter.remoteCount(new Topic(channel, Topic.Kind.CHANNEL));
  }

  synchronized void add(Topic topic, Subscriber subscriber) {
    if (topic.isPattern() && !patterns.containsKey(topic.name())) {
      patternIndex.add(topic.name());
    }
    mapOf(topic).computeIfAbsent(topic.name(), _ -> new LinkedHashSet<>()).add(subscriber);

    keyEventSubscriptions += KeyEvents.canMatch(topic) ? 1 : 0;
    countByHead.merge(topic.head(), 1, Integer::sum);
    changeListener.accept(topic);
  }

  synchronized void remove(Topic topic, Subscriber subscriber) {
    Set<Subscriber> subscribers = mapOf(topic).get(topic.name());
    if (subscribers != null && subscribers.remove(subscriber)) {

      keyEventSubscriptions -= KeyEvents.canMatch(topic) ? 1 : 0;
      countByHead.computeIfPresent(topic.head(), (_, count) -> count == 1 ? null : count - 1);
      changeListener.accept(topic);
      if (subscribers.isEmpty()) {
        mapOf(topic).remove(topic.name());
        if (topic.isPattern()) {
          patternIndex.remove(topic.name());
        }
      }
    }
  }

  int count(Topic topic) {
    return mapOf(topic).getOrDefault(topic.name(), Set.of()).size();
  }

  void forEachTopic(Consumer<Topic> action) {
    for (Topic.Kind kind : Topic.Kind.values()) {
      mapOf(kind).keySet().forEach(name -> action.accept(new Topic(name, kind)));
    }
  }

  private Map<ByteString, Set<Subscriber>> mapOf(Topic topic) {
    return mapOf(topic.kind());
  }

  private Map<ByteString, Set<Subscriber>> mapOf(Topic.Kind kind) {
    return switch (kind) {
      case CHANNEL -> channels;
      case PATTERN -> patterns;
      case SHARDED_CHANNEL -> sharded;
    };
  }

  boolean isEmpty(boolean isSharded) {
    return isSharded ? sharded.isEmpty() : channels.isEmpty() && patterns.isEmpty();
  }

  List<ByteString> patternNames() {
    return List.copyOf(patterns.keySet());
  }

  boolean wantsKeyEvents() {
    return keyEventSubscriptions > 0;
  }

  boolean listensTo(ByteString head) {
    return countByHead.containsKey(head);
  }

  /** Returns the subscribers of sharded channels, or those of ordinary channels and patterns. */
  List<Subscriber> all(boolean isSharded) {
    Set<Subscriber> all = new LinkedHashSet<>();
    (isSharded ? List.of(sharded) : List.of(channels, patterns))
        .forEach(map -> map.values().forEach(all::addAll));
    return List.copyOf(all);
  }

  /** Returns the subscribers whom a message to this channel reaches. */
  Set<Subscriber> receiversOf(ByteString channel, boolean isSharded) {
    Set<Subscriber> receivers = new LinkedHashSet<>();
    Set<Subscriber> direct = (isSharded ? sharded : channels).get(channel);
    if (direct != null) {
      receivers.addAll(direct);
    }
    if (!isSharded) {
      patternIndex.matching(channel).forEach(pattern -> receivers.addAll(subscribersOf(pattern)));
    }
    return receivers;
  }

  /**
   * Delivers a message to the subscribers of the channel and of all matching patterns. They must be
   * permitted to read the {@code revealedKey} of a keyspace notification, unless it is null.
   */
  void deliver(ByteString channel, ByteString message, @Nullable ByteString revealedKey) {
    Set<Subscriber> direct = channels.get(channel);
    if (direct != null) {
      send(
          direct, channel, revealedKey, List.of(MESSAGE, Reply.bulk(channel), Reply.bulk(message)));
    }
    for (ByteString pattern : patternIndex.matching(channel)) {
      List<Reply> items =
          List.of(PATTERN_MESSAGE, Reply.bulk(pattern), Reply.bulk(channel), Reply.bulk(message));
      send(subscribersOf(pattern), channel, revealedKey, items);
    }
  }

  /** A matched pattern may have none left, because a delivery can disconnect a subscriber. */
  private Set<Subscriber> subscribersOf(ByteString pattern) {
    return patterns.getOrDefault(pattern, Set.of());
  }

  void deliverSharded(ByteString channel, ByteString message) {
    Set<Subscriber> subscribers = sharded.get(channel);
    if (subscribers != null) {
      send(
          subscribers,
          channel,
          null,
          List.of(SHARDED_MESSAGE, Reply.bulk(channel), Reply.bulk(message)));
    }
  }

  private void send(
      Set<Subscriber> subscribers,
      ByteString channel,
      @Nullable ByteString revealedKey,
      List<Reply> items) {
    Reply push = new Reply.Push(items);
    // Permissions are granted on keys, so a pseudo-key represents the channel.
    ByteString permissionKey = MessageLog.permissionKey(channel);
    boolean isLarge = RespEncoder.heapBytes(RespVersion.RESP2, push) > MAX_BATCHED_BYTES;
    if (isLarge) {
      flush();
    }
    for (Subscriber subscriber : List.copyOf(subscribers)) {
      subscriber.receive(push, permissionKey, revealedKey, batch);
    }
    if (isLarge) {
      flush();
    }
  }

  /** Sends the messages that were delivered. Call it before anything else reaches a subscriber. */
  void flush() {
    batch.flush();
  }

  @Override
  public synchronized long receivers(ByteString channel) {
    long count = subscribers(channel);
    for (ByteString pattern : patternIndex.matching(channel)) {
      count += subscribersOf(pattern).size();
    }
    return count;
  }

  private synchronized long subscribers(ByteString channel) {
    Set<Subscriber> subscribers = channels.get(channel);
    return subscribers == null ? 0 : subscribers.size();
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
    Set<Subscriber> subscribers = sharded.get(channel);
    return subscribers == null ? 0 : subscribers.size();
  }

  @Override
  public synchronized List<ByteString> shardedNames() {
    return List.copyOf(sharded.keySet());
  }
}
