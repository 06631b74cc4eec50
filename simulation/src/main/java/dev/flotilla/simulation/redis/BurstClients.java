package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Many clients that write through one balancer at the same instant, so that their batches share
 * transactions and wait for a group commit. Each increments two counters of its own, so a reply
 * shows whether a write was lost or repeated.
 */
final class BurstClients {
  /** Well above the number of writes in flight at which a group commit begins to wait. */
  private static final int CLIENTS = 40;

  /**
   * A balancer to which the clients return has stale records, which fail validation. That must be
   * rare, because it stops the sharing for a while.
   */
  private static final int BURSTS_PER_BALANCER = 40;

  /** A few refusals in a run, because each suspends the sharing. */
  private static final int INCREMENTS_PER_REFUSAL = 2_000;

  private static final long REFUSAL_NANOS = 5_000_000;

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedPort> ports;
  private final List<Client> clients = new ArrayList<>();
  private int bursts;
  private int keys;

  BurstClients(World world, SplittableRandom random, List<SimulatedPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return clients.stream().noneMatch(client -> client.isBusy);
  }

  /** Has each idle client send a MULTI or a pipeline. */
  void begin() {
    while (clients.size() < CLIENTS) {
      clients.add(new Client());
    }
    SimulatedPort port = ports.get((bursts++ / BURSTS_PER_BALANCER) % ports.size());
    for (Client client : clients) {
      if (!client.isBusy) {
        client.send(port);
      }
    }
  }

  private String newKey() {
    return "burst:" + ++keys;
  }

  private final class Client {
    private final Counter first = new Counter();
    private final Counter second = new Counter();
    private boolean isBusy;

    void send(SimulatedPort port) {
      // A MULTI waits for an unknown outcome, whereas a pipeline reports it.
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

  /** An error stands for both commands. */
  private static List<String> resultsOfExec(String reply) {
    return reply.startsWith("[")
        ? List.of(reply.substring(1, reply.length() - 1).split(", ", -1))
        : List.of(reply, reply);
  }

  private final class Counter {
    private String key = newKey();
    private long value;

    /** Returns the command. Sometimes the balancer will briefly refuse any transaction with it. */
    String increment(SimulatedPort port) {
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

    /** A write with an unknown outcome may take effect at any later time. */
    void abandonKey() {
      key = newKey();
      value = 0;
    }
  }
}
