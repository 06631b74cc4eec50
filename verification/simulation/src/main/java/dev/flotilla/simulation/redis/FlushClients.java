package dev.flotilla.simulation.redis;

import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Checks that FLUSHDB is atomic. One client writes batches of new keys, one batch after another,
 * while a second flushes their database and a third reads it. Every read and every restored cut
 * must have exactly the batches from some point on, which the times of the flushes permit.
 */
final class FlushClients {
  private static final int DATABASE = 11;
  private static final int KEYS_PER_BATCH = 24;
  private static final int READ_KEYS_PER_BATCH = 4;
  private static final int READ_BATCHES = 12;
  private static final long NEVER = Long.MAX_VALUE;

  /** A write or a flush. One that was refused has no effect, and is removed from its list. */
  private static final class Call {
    final int id;
    final long sentNanos;
    long ackedNanos = NEVER;

    /** The time from which a write is known to be flushed. */
    long goneNanos = NEVER;

    Call(int id, long sentNanos) {
      this.id = id;
      this.sentNanos = sentNanos;
    }

    /** Every sixth batch has the same slots, so that writes meet tombstones. */
    List<String> keys(int count) {
      return IntStream.range(0, count)
          .mapToObj(i -> "{" + id % 6 + "-" + i + "}" + id + ":" + i)
          .toList();
    }
  }

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private final List<Call> writes = new ArrayList<>();
  private final List<Call> flushes = new ArrayList<>();
  private final Set<String> busy = new TreeSet<>();
  private int nextId;

  FlushClients(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return busy.isEmpty();
  }

  private long now() {
    return world.timeline().nowNanos();
  }

  void begin() {
    int choice = random.nextInt(40);
    if (choice < 4) {
      change("flusher", flushes, _ -> "FLUSHDB");
    } else if (choice < 22) {
      change(
          "writer",
          writes,
          batch -> "MSET " + String.join(" 1 ", batch.keys(KEYS_PER_BATCH)) + " 1");
    } else if (choice == 22) {
      // The list has pages, which the audits of the groups must find removed with their key.
      send("pusher", () -> "RPUSH list" + " ~e".repeat(30), _ -> {});
    } else if (choice < 26) {
      list();
    } else if (choice < 30) {
      count();
    } else {
      read();
    }
  }

  private void change(String client, List<Call> calls, Function<Call, String> command) {
    Call call = new Call(nextId++, now());
    send(
        client,
        () -> {
          calls.add(call);
          return command.apply(call);
        },
        reply -> {
          if (reply.equals("OK")) {
            call.ackedNanos = now();
            for (Call write : flushes.contains(call) ? writes : List.<Call>of()) {
              if (write.ackedNanos < call.sentNanos) {
                write.goneNanos = Math.min(write.goneNanos, now());
              }
            }
          } else if (reply.startsWith("-TRYAGAIN")) {
            calls.remove(call);
          }
        });
  }

  private void read() {
    long began = now();
    List<Call> batches =
        List.copyOf(writes.subList(Math.max(0, writes.size() - READ_BATCHES), writes.size()));
    List<String> keys =
        batches.stream().flatMap(batch -> batch.keys(READ_KEYS_PER_BATCH).stream()).toList();
    if (!keys.isEmpty()) {
      send(
          "reader",
          () -> "MGET " + String.join(" ", keys),
          reply -> {
            if (reply.startsWith("[")) {
              List<String> values = elements(reply);
              check(batches, key -> values.get(keys.indexOf(key)).equals("1"), began, now())
                  .forEach(gone -> gone.goneNanos = Math.min(gone.goneNanos, now()));
            }
          });
    }
  }

  private static List<String> elements(String array) {
    return List.of(array.substring(1, array.length() - 1).split(", ", -1));
  }

  /** A listing and a count are not atomic, but omit what was flushed before they began. */
  private void list() {
    List<String> gone =
        writes.stream()
            .filter(write -> write.goneNanos != NEVER)
            .map(write -> write.keys(1).getFirst())
            .toList();
    send(
        "lister",
        () -> "KEYS *:0",
        reply ->
            require(
                !reply.startsWith("[") || Collections.disjoint(elements(reply), gone),
                "KEYS gave " + reply));
  }

  private void count() {
    long began = now();
    send(
        "counter",
        () -> "DBSIZE",
        reply -> {
          long batches = writes.stream().filter(write -> write.goneNanos >= began).count();
          require(
              !reply.matches("\\d+") || Long.parseLong(reply) <= batches * KEYS_PER_BATCH + 1,
              "DBSIZE gave " + reply + " for at most " + batches + " batches");
        });
  }

  void checkRestored(Collection<StateMachine> groups, long beganNanos, long endedNanos) {
    StoredTrees stored = new StoredTrees(groups, DATABASE, "a restored cut");
    var _ = check(writes, key -> !stored.elements(key).isEmpty(), beganNanos, endedNanos);
  }

  /** Checks a state from some instant between two times, and returns the flushed batches. */
  private List<Call> check(List<Call> batches, Predicate<String> exists, long began, long ended) {
    List<Call> flushed = new ArrayList<>();
    boolean hasEarlierBatch = false;
    for (Call batch : batches) {
      long found = batch.keys(READ_KEYS_PER_BATCH).stream().filter(exists).count();
      require(
          found == 0 || found == READ_KEYS_PER_BATCH, "a part of batch " + batch.id + " is left");
      if (found > 0) {
        require(batch.goneNanos >= began, "batch " + batch.id + " has outlived its flush");
        hasEarlierBatch |= batch.ackedNanos != NEVER;
      } else if (batch.ackedNanos < began) {
        require(!hasEarlierBatch, "batch " + batch.id + " is gone, and an earlier one is not");
        require(
            flushes.stream()
                .anyMatch(flush -> flush.ackedNanos >= batch.sentNanos && flush.sentNanos <= ended),
            "batch " + batch.id + " is gone without a flush");
        flushed.add(batch);
      }
    }
    return flushed;
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("a flush takes effect at one moment", otherwise);
    }
  }

  /** Sends a command unless the client is busy. The reply is empty if the connection broke. */
  private void send(String client, Supplier<String> command, Consumer<String> onReply) {
    SimulatedRedisPort port = ports.get(random.nextInt(ports.size()));
    if (!port.process.router().knowsLevel() || !busy.add(client)) {
      return;
    }
    SimulatedRedisPort.Connection connection = port.connectLongLived(/* readsStale= */ false);
    connection.send(
        List.of("SELECT " + DATABASE),
        selected -> {
          if (selected.isEmpty() || !RedisText.of(selected.getFirst()).equals("OK")) {
            busy.remove(client);
            return;
          }
          connection.send(
              List.of(command.get()),
              replies -> {
                String reply = replies.isEmpty() ? "" : RedisText.of(replies.getFirst());
                world.trace().event(0, client, writes.size(), flushes.size(), reply.hashCode());
                busy.remove(client);
                onReply.accept(reply);
              });
        });
  }
}
