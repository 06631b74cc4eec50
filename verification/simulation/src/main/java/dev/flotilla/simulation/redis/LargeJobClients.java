package dev.flotilla.simulation.redis;

import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulated clients that check the atomicity of large jobs (Redis commands that run as multi-step
 * transactions with two-phase locking) through KEYS, DBSIZE and expiring keys, which the
 * linearizability check does not cover. Each experiment uses new keys, one large job, and a reader
 * that polls concurrently.
 */
final class LargeJobClients {
  /**
   * The number of keys that a job writes. Simulations lower the size from which a job counts as
   * large, so this many keys always suffice.
   */
  static final int KEYS = 7;

  private static final int COUNTED_DATABASE = 13;
  private static final int EXPIRING_DATABASE = 14;
  private static final int MAX_TTL_MILLIS = 30;
  private static final int MAX_POLLS = 40;

  private final World world;
  private final SplittableRandom random;
  private final Supplier<SimulatedRedisPort> ports;
  private final List<String> overwritten = new ArrayList<>();

  /** The database of each experiment, by the prefix of its keys. */
  private final Map<String, Integer> databases = new LinkedHashMap<>();

  private int experiments;
  private int inFlight;

  /**
   * The number of keys known to exist in {@link #COUNTED_DATABASE}, where no key is ever deleted.
   */
  private int knownKeys;

  LargeJobClients(World world, SplittableRandom random, Supplier<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  void begin() {
    if (isIdle()) {
      String prefix = random.nextBoolean() ? "{" + ++experiments + "}" : ++experiments + ":";
      if (random.nextBoolean()) {
        raceToCreate(prefix);
        pollUntilVisible(prefix, 0);
      } else {
        new PersistRace(prefix).begin();
      }
    }
  }

  /**
   * Checks that each job's writes are stored completely or not at all. The groups must have no
   * locks.
   */
  void checkStored(Collection<StateMachine> groups, String where) {
    for (Map.Entry<String, Integer> job : databases.entrySet()) {
      String prefix = job.getKey();
      // Reads the keys directly from the state machines. An absent key has no elements.
      StoredTrees stored = new StoredTrees(groups, job.getValue(), where);
      if (IntStream.range(0, KEYS)
              .mapToObj(i -> stored.elements(prefix + i).size())
              .distinct()
              .count()
          > 1) {
        throw new Violation("a large transaction is stored whole", where + ": " + prefix);
      }
    }
  }

  private static String getAll(String prefix) {
    return IntStream.range(0, KEYS)
        .mapToObj(i -> " " + prefix + i)
        .collect(Collectors.joining("", "MGET", ""));
  }

  static String setAll(String prefix) {
    return IntStream.range(0, KEYS)
        .mapToObj(i -> " " + prefix + i + " 1")
        .collect(Collectors.joining("", "MSET", ""));
  }

  /** Starts two jobs that race to create the keys. The loser's transaction ends without a write. */
  private void raceToCreate(String prefix) {
    databases.put(prefix, COUNTED_DATABASE);
    List<String> replies = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      send(
          COUNTED_DATABASE,
          List.of(setAll(prefix).replace("MSET", "MSETNX")),
          reply -> {
            if (reply.equals("1") && replies.contains("1")) {
              throw new Violation("only one MSETNX creates its keys", prefix);
            }
            replies.add(reply);
          });
    }
  }

  /**
   * Polls until one key is visible, and then checks that reads, KEYS and DBSIZE include all keys of
   * the job.
   */
  private void pollUntilVisible(String prefix, int polls) {
    // The occasional MGET makes a balancer cache the keys as absent, which tests that the job's
    // commit invalidates all of them.

    send(
        COUNTED_DATABASE,
        List.of(polls % 3 == 0 ? getAll(prefix) : "GET " + prefix + random.nextInt(KEYS)),
        value -> {
          if (value.equals("1")) {
            checkAllVisible(prefix);
          } else if (polls < MAX_POLLS) {
            afterBackoff(polls, () -> pollUntilVisible(prefix, polls + 1));
          }
        });
  }

  private void checkAllVisible(String prefix) {
    knownKeys += KEYS;
    send(
        COUNTED_DATABASE,
        List.of(getAll(prefix)),
        values -> {
          if (values.contains("null")) {
            throw new Violation("a read has all of a committed transaction", values);
          }
        });
    send(
        COUNTED_DATABASE,
        List.of("KEYS " + prefix + "*"),
        keys -> {
          if (keys.startsWith("[") && keys.split(",", -1).length != KEYS) {
            throw new Violation("a listing has all of a committed transaction", keys);
          }
        });
    send(
        COUNTED_DATABASE,
        List.of("DBSIZE"),
        size -> {
          if (size.matches("\\d+") && Integer.parseInt(size) < knownKeys) {
            throw new Violation(
                "DBSIZE counts all of a committed transaction", size + " of " + knownKeys);
          }
        });
  }

  /**
   * An experiment in which a large job removes a key's TTL at about the time the key expires. The
   * expiry time may then pass while the key has an intent (the job's lock and pending write). A
   * coverage mark records that the run has reached this case.
   */
  private final class PersistRace {
    private final String prefix;
    private final String key;
    private boolean hasReply;
    private boolean isPersisted;
    private @Nullable String readThatMissed;

    PersistRace(String prefix) {
      this.prefix = prefix;
      this.key = prefix + "due";
    }

    void begin() {
      databases.put(prefix, EXPIRING_DATABASE);
      int ttlMillis = 1 + random.nextInt(MAX_TTL_MILLIS);
      send(
          EXPIRING_DATABASE,
          List.of("SET " + key + " 1 PX " + ttlMillis),
          set -> {
            if (set.equals("OK")) {
              long dueNanos = world.timeline().nowNanos() + ttlMillis * 1_000_000L;
              send(
                  EXPIRING_DATABASE,
                  List.of("MULTI", "PERSIST " + key, setAll(prefix), "EXEC"),
                  reply -> {
                    hasReply = true;
                    if (reply.endsWith("OK]")) {
                      overwrite(prefix + 0);
                    }
                    isPersisted = reply.equals("[1, OK]");
                    world
                        .coverage()
                        .hitIf(
                            isPersisted && world.timeline().nowNanos() > dueNanos,
                            CoverageMark.KEY_DUE_UNDER_INTENT);
                    poll(0);
                  });
              poll(0);
            }
          });
    }

    private void poll(int polls) {
      String read = (random.nextInt(3) == 0 ? "KEYS " + key + "*" : "GET " + key);
      send(
          EXPIRING_DATABASE,
          List.of(read),
          reply -> {
            if (readThatMissed == null && (reply.equals("null") || reply.equals("[]"))) {
              readThatMissed = read;
            }
            if (isPersisted && readThatMissed != null) {
              throw new Violation(
                  "an expired key stays absent",
                  readThatMissed + " missed a key that PERSIST found");
            }
            if (!hasReply && readThatMissed == null && polls < MAX_POLLS) {
              afterBackoff(polls, () -> poll(polls + 1));
            }
          });
    }
  }

  /**
   * Overwrites a key that a job wrote, and checks on an earlier such key that no delayed duplicate
   * of the job's requests has restored the job's value.
   */
  private void overwrite(String key) {
    send(
        EXPIRING_DATABASE,
        List.of("SET " + key + " 2"),
        set -> {
          if (set.equals("OK")) {
            overwritten.add(key);
          }
        });
    if (overwritten.size() > 2) {
      String earlier = overwritten.removeFirst();
      send(
          EXPIRING_DATABASE,
          List.of("GET " + earlier),
          value -> {
            if (value.equals("1")) {
              throw new Violation("a large transaction takes effect once", earlier);
            }
          });
    }
  }

  /**
   * Schedules the next poll. The backoff grows slowly, because most jobs take a few milliseconds.
   */
  private void afterBackoff(int polls, Runnable task) {
    inFlight++;
    world.afterMillis(
        polls / 3,
        () -> {
          inFlight--;
          task.run();
        });
  }

  /** Sends the commands on a new connection that allows no stale reads. */
  private void send(int database, List<String> lines, Consumer<String> onLastReply) {
    inFlight++;
    ports
        .get()
        .connectLongLived(/* readsStale= */ false)
        .sendForLastReply(
            Stream.concat(Stream.of("SELECT " + database), lines.stream()).toList(),
            reply -> {
              inFlight--;
              onLastReply.accept(reply);
            });
  }
}
