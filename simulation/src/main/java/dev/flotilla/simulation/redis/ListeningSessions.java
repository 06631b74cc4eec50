package dev.flotilla.simulation.redis;

import dev.flotilla.redis.pubsub.EventFlags;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks Pub/Sub, keyspace notifications and client-side caching (CLIENT TRACKING) with simulated
 * Redis listeners and writers. Each <i>item</i> is one transaction that creates a unique key and
 * may publish that key's name.
 */
final class ListeningSessions {

  private static final int LISTENERS = 3;
  private static final int MAX_OPEN = 8;

  /** The number of not yet created keys among which a listener picks one to read and track. */
  private static final int READ_AHEAD = 6;

  private static final EventFlags FLAGS = Objects.requireNonNull(EventFlags.parse("Es"));
  private static final String KEY_EVENTS = "__keyevent@0__:sadd";
  private static final String NEWS = "news";
  private static final List<String> SHARDED = List.of("shard:a", "shard:b", "shard:c");
  private static final Pattern KEY = Pattern.compile("item:(\\d+)");

  private static final class Item {
    final String key;
    final long beganNanos;
    final List<String> channels = new ArrayList<>(List.of(KEY_EVENTS));
    long answeredNanos = Long.MAX_VALUE;
    boolean isRefused;

    Item(String key, long beganNanos) {
      this.key = key;
      this.beganNanos = beganNanos;
    }
  }

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedPort> ports;
  private final List<Item> items = new ArrayList<>();
  private final List<Listener> listeners = new ArrayList<>();
  private int open;

  /**
   * Creates the workload.
   *
   * @param ports a live view of the running balancers' Redis servers
   */
  ListeningSessions(World world, SplittableRandom random, List<SimulatedPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return open == 0;
  }

  void begin() {
    follow();
    SimulatedPort port = pick(ports);
    if (open >= MAX_OPEN || !port.notifies(FLAGS)) {
      return;
    }
    if (listeners.size() < LISTENERS) {
      listeners.add(new Listener(port.connectToListen()));
    }
    pick(listeners).act();
    announce(port.connect());
  }

  private void follow() {
    listeners.forEach(Listener::hearAll);
    listeners.removeIf(listener -> listener.link.isBroken());
  }

  List<String> unheard() {
    follow();
    return listeners.stream().flatMap(Listener::unheard).limit(5).toList();
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private long now() {
    return world.timeline().nowNanos();
  }

  private void announce(SimulatedPort.Link link) {
    Item item = new Item("item:" + items.size(), now());
    items.add(item);
    List<String> lines = new ArrayList<>(List.of("SADD " + item.key + " x"));
    for (String channel : Stream.concat(Stream.of(NEWS), SHARDED.stream()).toList()) {
      if (random.nextInt(3) == 0) {
        item.channels.add(channel);
        lines.add((SHARDED.contains(channel) ? "S" : "") + "PUBLISH " + channel + " " + item.key);
      }
    }
    if (lines.size() > 1) {
      lines.addFirst("MULTI");
      lines.add("EXEC");
    }
    send(
        link,
        lines,
        reply -> {
          item.isRefused = reply.startsWith("-") && !reply.startsWith("-TIMEOUT");
          item.answeredNanos = reply.startsWith("-") ? Long.MAX_VALUE : now();
        });
  }

  /**
   * Sends the commands and passes on the last reply. A broken connection is reported as a TIMEOUT
   * error.
   */
  private void send(SimulatedPort.Link link, List<String> lines, Consumer<String> onLastReply) {
    open++;
    link.send(
        lines,
        replies -> {
          open--;
          String last =
              replies.size() < lines.size() ? "-TIMEOUT" : RedisText.of(replies.getLast());
          world.trace().event(0, "listener", lines.size(), replies.size(), last.hashCode());
          onLastReply.accept(last);
        });
  }

  private final class Listener {
    private final SimulatedPort.Link link;
    private final Map<String, Long> subscribedNanos = new TreeMap<>();

    /** The received messages, each as the channel and the key separated by a space. */
    private final Set<String> heard = new TreeSet<>();

    /**
     * The items that this listener has cached as absent, and for which no invalidation has arrived.
     */
    private final Set<Integer> copies = new TreeSet<>();

    private int handled;
    private boolean isBusy;

    Listener(SimulatedPort.Link link) {
      this.link = link;
    }

    void act() {
      if (isBusy) {
        return;
      }
      String channel = random.nextBoolean() ? pick(SHARDED) : pick(List.of(NEWS, KEY_EVENTS));
      int number = items.size() + random.nextInt(READ_AHEAD);
      if (!subscribedNanos.containsKey(channel)) {
        String line = (SHARDED.contains(channel) ? "S" : "") + "SUBSCRIBE " + channel;
        ask(line, _ -> subscribedNanos.put(channel, now()));
      } else {
        ask(
            "SCARD item:" + number,
            reply -> {
              if (reply.equals("0")) {
                copies.add(number);
              }
            });
      }
    }

    private void ask(String line, Consumer<String> onSuccess) {
      isBusy = true;
      send(
          link,
          List.of(line),
          reply -> {
            hearUpTo(link.pushesBeforeReply);
            isBusy = false;
            if (!reply.startsWith("-")) {
              onSuccess.accept(reply);
            }
          });
    }

    /**
     * Processes the received pushes, unless a reply is pending. A push may have been sent after
     * that reply, and must then be processed after it.
     */
    void hearAll() {
      hearUpTo(isBusy ? handled : link.pushes.size());
    }

    private void hearUpTo(int pushes) {
      for (; handled < pushes; handled++) {
        hear(((Reply.Push) link.pushes.get(handled)).items().stream().map(RedisText::of).toList());
      }
    }

    private void hear(List<String> push) {
      List<Integer> named =
          KEY.matcher(push.getLast()).results().map(key -> Integer.valueOf(key.group(1))).toList();
      if (!push.getFirst().equals("invalidate")) {
        named.forEach(number -> hear(push.get(1), items.get(number)));
      } else if (push.getLast().equals("null")) {
        world.marks().hit(Mark.REDIS_COPIES_FORGOTTEN);
        copies.clear();
      } else {
        world.marks().hitIf(copies.removeAll(named), Mark.REDIS_COPY_INVALIDATED);
      }
    }

    private void hear(String channel, Item item) {
      world.marks().hit(Mark.REDIS_MESSAGE_HEARD);
      String message = channel + " " + item.key;
      if (item.isRefused || !item.channels.contains(channel) || !heard.add(message)) {
        throw new Violation("a message comes once, and only if it was published", message);
      }
      // Keyspace notifications for different keys are unordered.
      List<String> overtaken =
          channel.equals(KEY_EVENTS) ? List.of() : owed(channel, item.beganNanos).toList();
      if (!overtaken.isEmpty()) {
        throw new Violation("a channel has no gap", message + " came before " + overtaken);
      }
    }

    /**
     * Returns the messages that were published after the subscription and acknowledged before the
     * given time, but have not arrived.
     */
    private Stream<String> owed(String channel, long nanos) {
      long since = subscribedNanos.getOrDefault(channel, Long.MAX_VALUE);
      return items.stream()
          .filter(item -> item.beganNanos > since && item.answeredNanos < nanos)
          .filter(item -> item.channels.contains(channel))
          .map(item -> channel + " " + item.key)
          .filter(message -> !heard.contains(message));
    }

    Stream<String> unheard() {
      return Stream.concat(
          subscribedNanos.keySet().stream()
              .flatMap(channel -> owed(channel, Long.MAX_VALUE))
              .map(message -> "a subscriber lacks " + message),
          copies.stream()
              .filter(it -> it < items.size() && items.get(it).answeredNanos < Long.MAX_VALUE)
              .map(it -> "a tracking client keeps an old copy of item:" + it));
    }
  }
}
