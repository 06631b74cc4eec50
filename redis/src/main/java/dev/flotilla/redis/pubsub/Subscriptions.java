package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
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
 * Who has subscribed to what at this balancer. Only the engine's loop changes it. Scripts count
 * subscribers on other threads, so changes and counts hold the monitor.
 */
final class Subscriptions implements Channels {
  private static final Reply MESSAGE = Reply.bulk("message");
  private static final Reply PATTERN_MESSAGE = Reply.bulk("pmessage");

  private record Audience(Predicate<ByteString> matcher, Set<Subscriber> subscribers) {}

  private final Map<ByteString, Audience> channels = new LinkedHashMap<>();
  private final Map<ByteString, Audience> patterns = new LinkedHashMap<>();
  private final Set<Subscriber> unflushed = new LinkedHashSet<>();
  private long bytes;

  synchronized void add(Topic topic, Subscriber subscriber) {
    mapOf(topic)
        .computeIfAbsent(topic.name(), _ -> new Audience(topic.matcher(), new LinkedHashSet<>()))
        .subscribers
        .add(subscriber);
    bytes += topic.bytes();
  }

  synchronized void remove(Topic topic, Subscriber subscriber) {
    Audience audience = mapOf(topic).get(topic.name());
    if (audience != null && audience.subscribers.remove(subscriber)) {
      bytes -= topic.bytes();
      if (audience.subscribers.isEmpty()) {
        mapOf(topic).remove(topic.name());
      }
    }
  }

  private Map<ByteString, Audience> mapOf(Topic topic) {
    return topic.isPattern() ? patterns : channels;
  }

  synchronized long bytes() {
    return bytes;
  }

  boolean isEmpty() {
    return channels.isEmpty() && patterns.isEmpty();
  }

  List<Subscriber> all() {
    Set<Subscriber> all = new LinkedHashSet<>();
    channels.values().forEach(audience -> all.addAll(audience.subscribers));
    patterns.values().forEach(audience -> all.addAll(audience.subscribers));
    return List.copyOf(all);
  }

  /**
   * Call {@link #flush} after the last message.
   *
   * @param about the stored key that the message reveals, if any
   */
  void deliver(ByteString channel, ByteString message, @Nullable ByteString about) {
    Audience direct = channels.get(channel);
    if (direct != null) {
      send(direct, channel, about, List.of(MESSAGE, Reply.bulk(channel), Reply.bulk(message)));
    }
    // A subscriber that is disconnected leaves the maps, so the matches are found first.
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

  private void send(
      Audience audience, ByteString channel, @Nullable ByteString about, List<Reply> items) {
    Reply push = new Reply.Push(items);
    ByteString rightsKey = MessageLog.rightsKey(channel);
    for (Subscriber subscriber : List.copyOf(audience.subscribers)) {
      subscriber.receive(push, rightsKey, about);
      unflushed.add(subscriber);
    }
  }

  void flush() {
    List<Subscriber> written = List.copyOf(unflushed);
    unflushed.clear();
    written.forEach(Subscriber::flush);
  }

  @Override
  public synchronized long receivers(ByteString channel) {
    long count = subscribers(channel);
    for (Audience audience : patterns.values()) {
      count += audience.matcher.test(channel) ? audience.subscribers.size() : 0;
    }
    return count;
  }

  @Override
  public synchronized long subscribers(ByteString channel) {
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
}
