package dev.flotilla.simulation.redis;

import dev.flotilla.common.level.Levels;
import dev.flotilla.redis.pubsub.EventFlags;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.simulation.world.CoverageMark;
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
 * may publish that key's name. The {@link World} is the simulation's environment, whose coverage
 * marks count the situations that a run has reached.
 */
final class ListeningSessions {

  private static final int LISTENERS = 3;
  private static final int MAX_IN_FLIGHT = 8;

  /** The number of not yet created keys among which a listener picks one to read and track. */
  private static final int READ_AHEAD = 6;

  /** The channel for PUBLISH, whereas the shard channels are for SPUBLISH. */
  private static final String PLAIN_CHANNEL = "news";

  private static final List<String> SHARD_CHANNELS = List.of("shard:a", "shard:b", "shard:c");
  private static final Pattern NUMBER = Pattern.compile("\\d+");
  private static final Pattern KEY = Pattern.compile("item:(\\d+)");

  private static final class Item {
    final String key;
    final long beganNanos;
    final List<String> channels = new ArrayList<>();

    /** By channel, the count that PUBLISH has returned, and how many listeners got the message. */
    final Map<String, Long> counted = new TreeMap<>();

    final Map<String, Long> heard = new TreeMap<>();

    long ackedNanos = Long.MAX_VALUE;
    boolean isRefused;

    Item(String key, long beganNanos) {
      this.key = key;
      this.beganNanos = beganNanos;
    }
  }

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private final List<Item> items = new ArrayList<>();
  private final List<Listener> listeners = new ArrayList<>();
  private int inFlight;

  /** False once a balancer has served below level 9, where it counts only its own subscribers. */
  private boolean storesCounts = true;

  /** Whether only the generic events are enabled, for which writers keep no full trace. */
  private final boolean hasGenericEvents;

  private final EventFlags flags;
  private final String keyEvents;

  /**
   * Creates the workload.
   *
   * @param ports a live view of the running balancers' Redis servers
   */
  ListeningSessions(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
    this.hasGenericEvents = random.nextBoolean();
    this.flags = Objects.requireNonNull(EventFlags.parse(hasGenericEvents ? "Eg" : "Es"));
    this.keyEvents = "__keyevent@0__:" + (hasGenericEvents ? "expire" : "sadd");
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  void begin() {
    pollListeners();
    SimulatedRedisPort port = pick(ports);
    storesCounts &= port.process.router().layout().level() >= Levels.V0_8;
    // If keyspace notifications are off, ensureNotifications starts enabling them and returns
    // false.
    if (inFlight >= MAX_IN_FLIGHT || !port.ensureNotifications(flags)) {
      return;
    }
    if (listeners.size() < LISTENERS) {
      listeners.add(new Listener(port.connectWithTracking()));
    }
    pick(listeners).subscribeOrRead();
    publishItem(port);
  }

  private void pollListeners() {
    listeners.forEach(Listener::processPushes);
    listeners.removeIf(listener -> listener.connection.isBroken());
  }

  List<String> missingNotifications() {
    pollListeners();
    return listeners.stream().flatMap(Listener::missingNotifications).limit(5).toList();
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private long now() {
    return world.timeline().nowNanos();
  }

  private void publishItem(SimulatedRedisPort port) {
    Item item = new Item("item:" + items.size(), now());
    items.add(item);
    List<String> lines = new ArrayList<>(List.of("SADD " + item.key + " x"));
    if (hasGenericEvents) {
      lines.add("EXPIRE " + item.key + " 1000000");
    }
    for (String channel :
        Stream.concat(Stream.of(PLAIN_CHANNEL), SHARD_CHANNELS.stream()).toList()) {
      if (random.nextInt(3) == 0) {
        item.channels.add(channel);
        lines.add(
            (SHARD_CHANNELS.contains(channel) ? "S" : "") + "PUBLISH " + channel + " " + item.key);
      }
    }
    List<String> published = List.copyOf(item.channels);
    item.channels.add(keyEvents);
    if (lines.size() > 1) {
      lines.addFirst("MULTI");
      lines.add("EXEC");
    }
    send(
        port.connect(),
        lines,
        reply -> {
          item.isRefused = reply.startsWith("-") && !reply.startsWith("-TIMEOUT");
          item.ackedNanos = reply.startsWith("-") ? Long.MAX_VALUE : now();
          // A large job does not validate the counts that it has read.
          if (!reply.startsWith("-") && storesCounts && !port.prefersLargeJobs) {
            List<Long> numbers =
                NUMBER.matcher(reply).results().map(it -> Long.valueOf(it.group())).toList();
            List<Long> counts = numbers.subList(numbers.size() - published.size(), numbers.size());
            for (int i = 0; i < published.size(); i++) {
              item.counted.put(published.get(i), counts.get(i));
            }
            checkCounts(item);
          }
        });
  }

  /** A count may be higher, because it includes subscribers that are disconnected afterwards. */
  private static void checkCounts(Item item) {
    item.counted.forEach((channel, count) -> {
      if (item.heard.getOrDefault(channel, 0L) > count) {
        throw new Violation(
            "PUBLISH counts every subscriber that gets the message",
            channel + " " + item.key + " was counted " + count + " times");
      }
    });
  }

  /**
   * Sends the commands and passes on the last reply. A broken connection is reported as a TIMEOUT
   * error.
   */
  private void send(
      SimulatedRedisPort.Connection connection, List<String> lines, Consumer<String> onLastReply) {
    inFlight++;
    connection.send(
        lines,
        replies -> {
          inFlight--;
          String last =
              replies.size() < lines.size() ? "-TIMEOUT" : RedisText.of(replies.getLast());
          world.trace().event(0, "listener", lines.size(), replies.size(), last.hashCode());
          onLastReply.accept(last);
        });
  }

  private final class Listener {
    private final SimulatedRedisPort.Connection connection;
    private final Map<String, Long> subscribedNanos = new TreeMap<>();

    /** The received messages, each as the channel and the key separated by a space. */
    private final Set<String> received = new TreeSet<>();

    /**
     * The items that this listener has cached as absent, and for which no invalidation has arrived.
     */
    private final Set<Integer> cachedAsAbsent = new TreeSet<>();

    private int processedPushes;
    private boolean isBusy;

    Listener(SimulatedRedisPort.Connection connection) {
      this.connection = connection;
    }

    void subscribeOrRead() {
      if (isBusy) {
        return;
      }
      String channel =
          random.nextBoolean() ? pick(SHARD_CHANNELS) : pick(List.of(PLAIN_CHANNEL, keyEvents));
      int number = items.size() + random.nextInt(READ_AHEAD);
      if (!subscribedNanos.containsKey(channel)) {
        String line = (SHARD_CHANNELS.contains(channel) ? "S" : "") + "SUBSCRIBE " + channel;
        request(line, _ -> subscribedNanos.put(channel, now()));
      } else {
        request(
            "SCARD item:" + number,
            reply -> {
              if (reply.equals("0")) {
                cachedAsAbsent.add(number);
              }
            });
      }
    }

    private void request(String line, Consumer<String> onSuccess) {
      isBusy = true;
      send(
          connection,
          List.of(line),
          reply -> {
            processPushesUpTo(connection.pushesBeforeReply);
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
    void processPushes() {
      processPushesUpTo(isBusy ? processedPushes : connection.pushes.size());
    }

    private void processPushesUpTo(int pushes) {
      for (; processedPushes < pushes; processedPushes++) {
        receive(
            ((Reply.Push) connection.pushes.get(processedPushes))
                .items().stream().map(RedisText::of).toList());
      }
    }

    private void receive(List<String> push) {
      List<Integer> itemNumbers =
          KEY.matcher(push.getLast()).results().map(key -> Integer.valueOf(key.group(1))).toList();
      if (!push.getFirst().equals("invalidate")) {
        itemNumbers.forEach(number -> receive(push.get(1), items.get(number)));
      } else if (push.getLast().equals("null")) {
        // An invalidation without keys drops all of the client's cached copies.
        world.coverage().hit(CoverageMark.REDIS_COPIES_FORGOTTEN);
        cachedAsAbsent.clear();
      } else {
        world
            .coverage()
            .hitIf(cachedAsAbsent.removeAll(itemNumbers), CoverageMark.REDIS_COPY_INVALIDATED);
      }
    }

    private void receive(String channel, Item item) {
      world.coverage().hit(CoverageMark.REDIS_MESSAGE_HEARD);
      String message = channel + " " + item.key;
      if (item.isRefused || !item.channels.contains(channel) || !received.add(message)) {
        throw new Violation("a message comes once, and only if it was published", message);
      }
      item.heard.merge(channel, 1L, Long::sum);
      checkCounts(item);
      // Keyspace notifications for different keys are unordered.
      List<String> overtaken =
          channel.equals(keyEvents)
              ? List.of()
              : missingMessages(channel, item.beganNanos).toList();
      if (!overtaken.isEmpty()) {
        throw new Violation("a channel has no gap", message + " came before " + overtaken);
      }
    }

    /**
     * Returns the messages that were published after the subscription and acknowledged before the
     * given time, but have not arrived.
     */
    private Stream<String> missingMessages(String channel, long nanos) {
      long since = subscribedNanos.getOrDefault(channel, Long.MAX_VALUE);
      return items.stream()
          .filter(item -> item.beganNanos > since && item.ackedNanos < nanos)
          .filter(item -> item.channels.contains(channel))
          .map(item -> channel + " " + item.key)
          .filter(message -> !received.contains(message));
    }

    Stream<String> missingNotifications() {
      return Stream.concat(
          subscribedNanos.keySet().stream()
              .flatMap(channel -> missingMessages(channel, Long.MAX_VALUE))
              .map(message -> "a subscriber lacks " + message),
          cachedAsAbsent.stream()
              .filter(it -> it < items.size() && items.get(it).ackedNanos < Long.MAX_VALUE)
              .map(it -> "a tracking client keeps an old copy of item:" + it));
    }
  }
}
