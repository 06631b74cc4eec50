package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.control.balancers.BalancerMembership.MasterSwitch;
import dev.flotilla.proto.control.v1.SentinelMaster;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The subscriptions of one connection to the Redis Sentinel port. They bypass the cluster's
 * Pub/Sub, so events are delivered even during Raft elections, and applications cannot forge them.
 */
final class SentinelSubscriptions {
  /** Ample for a connection: Redis Sentinel has about fifty channels, all with short names. */
  private static final int MAX_SUBSCRIPTIONS = 128;

  private static final int MAX_NAME_BYTES = 64;

  private final Set<ByteString> channels = new LinkedHashSet<>();
  private final Set<ByteString> patterns = new LinkedHashSet<>();

  /** The master that was last reported to this connection, by master name. */
  private final Map<String, SentinelMaster> reportedMasters = new LinkedHashMap<>();

  /** Returns the numbers of subscriptions. The Sentinel port has no sharded channels. */
  Subscriber.Counts counts() {
    return new Subscriber.Counts(channels.size(), patterns.size(), 0);
  }

  /** Subscribes to channels or patterns, and returns a confirmation for each. */
  List<Reply> subscribe(boolean toPatterns, List<ByteString> names) {
    Set<ByteString> current = toPatterns ? patterns : channels;
    long added = names.stream().filter(name -> !current.contains(name)).count();
    if (names.size() > MAX_SUBSCRIPTIONS
        || size() + added > MAX_SUBSCRIPTIONS
        || names.stream().anyMatch(name -> name.size() > MAX_NAME_BYTES)) {
      throw new CommandError(
          "ERR the Sentinel port allows %d subscriptions with names of up to %d bytes"
              .formatted(MAX_SUBSCRIPTIONS, MAX_NAME_BYTES));
    }
    return confirm(toPatterns ? "psubscribe" : "subscribe", names, current::add);
  }

  /** Unsubscribes from the names, or from all without any. Returns at least one confirmation. */
  List<Reply> unsubscribe(boolean fromPatterns, List<ByteString> names) {
    Set<ByteString> current = fromPatterns ? patterns : channels;
    String kind = fromPatterns ? "punsubscribe" : "unsubscribe";
    List<ByteString> ended = names.isEmpty() ? List.copyOf(current) : names;
    return ended.isEmpty()
        ? List.of(confirmation(kind, Reply.NULL))
        : confirm(kind, ended, current::remove);
  }

  private List<Reply> confirm(String kind, List<ByteString> names, Consumer<ByteString> change) {
    List<Reply> replies = new ArrayList<>();
    for (ByteString name : names) {
      change.accept(name);
      replies.add(confirmation(kind, Reply.bulk(name)));
    }
    return replies;
  }

  private Reply confirmation(String kind, Reply name) {
    return new Reply.Push(List.of(Reply.bulk(kind), name, Reply.integer(size())));
  }

  private int size() {
    return channels.size() + patterns.size();
  }

  void recordReportedMaster(String name, SentinelMaster master) {
    reportedMasters.put(name, master);
  }

  /**
   * Returns the messages for failovers since this connection looked up a master. Jedis looks up the
   * master once and then subscribes, so it would otherwise miss a failover in between.
   */
  List<Reply> missedSwitchMessages(Function<String, SentinelMaster> masters) {
    return reportedMasters.entrySet().stream()
        .map(old -> new MasterSwitch(old.getKey(), old.getValue(), masters.apply(old.getKey())))
        .filter(change -> !change.from().getRedis().equals(change.to().getRedis()))
        .toList()
        .stream()
        .flatMap(change -> messages(change).stream())
        .toList();
  }

  /**
   * Returns the messages that announce a failover. node-redis reacts only to {@code +sdown}, and
   * other clients only to {@code +switch-master}.
   */
  List<Reply> messages(MasterSwitch change) {
    String from = change.name() + " " + SentinelReplies.eventAddress(change.from().getRedis());
    List<Reply> messages = new ArrayList<>(messages("+sdown", "master " + from));
    messages.addAll(
        messages(
            "+switch-master", from + " " + SentinelReplies.eventAddress(change.to().getRedis())));
    if (!messages.isEmpty()) {
      reportedMasters.remove(change.name());
    }
    return messages;
  }

  /** A message for each subscription that matches the event. */
  List<Reply> messages(String event, String text) {
    List<Reply> messages = new ArrayList<>();
    ByteString channel = ByteString.copyFromUtf8(event);
    if (channels.contains(channel)) {
      messages.add(
          new Reply.Push(List.of(Reply.bulk("message"), Reply.bulk(channel), Reply.bulk(text))));
    }
    for (ByteString pattern : patterns) {
      if (Glob.of(pattern).matches(channel)) {
        messages.add(
            new Reply.Push(
                List.of(
                    Reply.bulk("pmessage"),
                    Reply.bulk(pattern),
                    Reply.bulk(channel),
                    Reply.bulk(text))));
      }
    }
    return messages;
  }
}
