package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Simulates many Redis clients that write through one balancer at the same instant, so that the
 * balancer combines their writes into shared transactions and group commits. Each client increments
 * two private counters, so a reply reveals a lost or duplicated write.
 */
final class BurstClients {
  /**
   * The number of clients. A balancer delays writes to combine them only while many are in flight,
   * and this number is well above that threshold.
   */
  private static final int CLIENTS = 40;

  /**
   * The number of bursts before the clients switch balancers. A balancer runs writes optimistically
   * on its cached values, which are stale after a switch. After the resulting conflicts it stops
   * combining clients' writes for a while, so switches must be rare.
   */
  private static final int BURSTS_PER_BALANCER = 40;

  /**
   * The mean number of increments per injected write rejection. A run has only a few, because a
   * rejection, like a conflict, makes the balancer stop combining writes for a while.
   */
  private static final int INCREMENTS_PER_REFUSAL = 2_000;

  private static final long REFUSAL_NANOS = 5_000_000;

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private final List<Client> clients = new ArrayList<>();
  private int burstCount;
  private int keyCount;

  BurstClients(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return clients.stream().noneMatch(client -> client.isBusy);
  }

  /** Makes each idle client send a MULTI or a pipeline. */
  void begin() {
    while (clients.size() < CLIENTS) {
      clients.add(new Client());
    }
    SimulatedRedisPort port = ports.get((burstCount++ / BURSTS_PER_BALANCER) % ports.size());
    for (Client client : clients) {
      if (!client.isBusy) {
        client.send(port);
      }
    }
  }

  private String newKey() {
    return "burst:" + ++keyCount;
  }

  private final class Client {
    private final Counter first = new Counter();
    private final Counter second = new Counter();
    private boolean isBusy;

    void send(SimulatedRedisPort port) {
      // Use both forms, because they handle a commit with an unknown outcome differently: a MULTI's
      // reply waits until the outcome is known, whereas pipelined commands get a TIMEOUT error.
      boolean isMulti = random.nextBoolean();
      List<String> lines =
          isMulti
              ? List.of("MULTI", first.increment(port), second.increment(port), "EXEC")
              : List.of(first.increment(port), second.increment(port));
      isBusy = true;
      port.connect()
          .send(
              lines,
              replies -> {
                isBusy = false;
                List<String> texts = replies.stream().map(RedisText::of).toList();
                world.trace().event(0, "burst", lines.size(), texts.size(), texts.hashCode());
                if (texts.size() < lines.size()) {
                  first.abandonKey();
                  second.abandonKey();
                } else {
                  List<String> results = isMulti ? resultsOfExec(texts.getLast()) : texts;
                  first.check(results.getFirst());
                  second.check(results.getLast());
                }
              });
    }
  }

  /** Splits an EXEC reply into the results of the two commands. An error applies to both. */
  private static List<String> resultsOfExec(String reply) {
    return reply.startsWith("[")
        ? List.of(reply.substring(1, reply.length() - 1).split(", ", -1))
        : List.of(reply, reply);
  }

  private final class Counter {
    private String key = newKey();
    private long value;

    /**
     * Returns the INCR command, and occasionally makes the balancer briefly reject all writes of
     * the key.
     */
    String increment(SimulatedRedisPort port) {
      if (random.nextInt(INCREMENTS_PER_REFUSAL) == 0) {
        port.refuseWrites(key, REFUSAL_NANOS);
      }
      return "INCR " + key;
    }

    void check(String reply) {
      if (reply.equals(Long.toString(value + 1))) {
        value++;
      } else if (reply.startsWith("-TIMEOUT")) {
        abandonKey();
      } else if (Stream.of("-TRYAGAIN", "-LOADING", "-EXECABORT").noneMatch(reply::startsWith)) {
        throw new Violation(
            "an acknowledged write takes effect once, and a refused one never",
            "INCR " + key + " gave " + reply + " after " + value);
      }
    }

    /**
     * Switches to a new key, because a write with an unknown outcome may take effect at any later
     * time.
     */
    void abandonKey() {
      key = newKey();
      value = 0;
    }
  }
}
