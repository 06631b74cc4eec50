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
 * One connection's subscriptions at the Sentinel port. They bypass the cluster's Pub/Sub, so events
 * arrive while groups elect leaders, and no application can publish a false one.
 */
final class SentinelSubscriptions {
  /** Redis Sentinel has about fifty channels, with short names. */
  private static final int MAX_SUBSCRIPTIONS = 128;

  private static final int MAX_NAME_BYTES = 64;

  private final Set<ByteString> channels = new LinkedHashSet<>();
  private final Set<ByteString> patterns = new LinkedHashSet<>();

  /** The masters that this connection was last told, by name. */
  private final Map<String, SentinelMaster> told = new LinkedHashMap<>();

  Subscriber.Counts counts() {
    return new Subscriber.Counts(channels.size(), patterns.size(), 0);
  }

  /** Returns a confirmation for each name. */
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

  /** Returns at least one confirmation. Without names, all subscriptions of that kind end. */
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

  void noteAnswer(String name, SentinelMaster master) {
    told.put(name, master);
  }

  /**
   * The messages of switches since this connection asked for a master. Jedis asks once and then
   * subscribes, so it would never learn of a switch in between.
   */
  List<Reply> missed(Function<String, SentinelMaster> masters) {
    return told.entrySet().stream()
        .map(old -> new MasterSwitch(old.getKey(), old.getValue(), masters.apply(old.getKey())))
        .filter(change -> !change.from().getRedis().equals(change.to().getRedis()))
        .toList()
        .stream()
        .flatMap(change -> messages(change).stream())
        .toList();
  }

  /**
   * The messages that announce a switch. node-redis reacts only to {@code +sdown}, and others only
   * to {@code +switch-master}.
   */
  List<Reply> messages(MasterSwitch change) {
    String from = change.name() + " " + SentinelReplies.spaced(change.from().getRedis());
    List<Reply> messages = new ArrayList<>(messages("+sdown", "master " + from));
    messages.addAll(
        messages("+switch-master", from + " " + SentinelReplies.spaced(change.to().getRedis())));
    if (!messages.isEmpty()) {
      told.remove(change.name());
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
