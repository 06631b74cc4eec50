package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Checks bounded staleness, monotonic reads and read-your-writes on long-lived simulated Redis
 * connections. Most connections use a second Redis port of the balancer, which allows stale reads.
 * The keys are counters that only increase, so each reply reveals how stale it is.
 */
final class CounterSessions {
  private static final long MAX_STALENESS_NANOS = 100_000_000;
  private static final int SESSIONS = 6;
  private static final int COUNTERS = 4;
  private static final int MAX_PAUSE_MILLIS = 60;

  /**
   * A script that only reads; {@code ^} stands for a space within an argument. The balancer may run
   * a script on a stale cached value, and must validate that value before it replies. This script
   * checks that the validation also happens if nothing is written.
   */
  private static final String GET_SCRIPT = "EVAL return^redis.call('GET',KEYS[1]) 1 ";

  /**
   * A read whose key is too long for the balancer's read cache, so that all reads of its pipeline
   * bypass that cache. Its reply, "ERR a key ...", does not count as a failure.
   */
  private static final String UNCACHEABLE_GET = "GET " + "x".repeat(5_000);

  private enum Guarantee {
    STALE,
    FRESH,
    /** The value is up to date, and no other increment returns the same value. */
    INCREMENT
  }

  private static final class Counter {
    final String key;

    /**
     * The highest value returned to any client, keyed by the time at which it was first returned.
     */
    final NavigableMap<Long, Long> observed = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));

    final Set<Long> increments = new TreeSet<>();

    Counter(String key) {
      this.key = key;
    }

    long maxObservedBefore(long nanos) {
      return Objects.requireNonNull(observed.lowerEntry(nanos)).getValue();
    }
  }

  private final World world;
  private final SplittableRandom random;
  private final Function<Boolean, SimulatedRedisPort.Connection> connect;
  private final List<Counter> shared = new ArrayList<>();
  private final List<Session> sessions = new ArrayList<>();
  private int keyCount;

  /**
   * Creates the workload.
   *
   * @param connect opens a connection; its argument says whether reads may be stale
   */
  CounterSessions(
      World world,
      SplittableRandom random,
      Function<Boolean, SimulatedRedisPort.Connection> connect) {
    this.world = world;
    this.random = random;
    this.connect = connect;
    Stream.generate(this::newCounter).limit(COUNTERS).forEach(shared::add);
  }

  private Counter newCounter() {
    return new Counter("count:" + ++keyCount);
  }

  boolean isIdle() {
    return sessions.stream().allMatch(session -> session.inFlight == 0);
  }

  /** Starts an operation on a random connection, unless that connection is busy. */
  void begin() {
    sessions.removeIf(session -> session.hasFailed && session.inFlight == 0);
    if (sessions.size() < SESSIONS) {
      sessions.add(new Session(random.nextInt(4) > 0));
    }
    Session session = pick(sessions);
    if (session.inFlight == 0) {
      session.begin();
    }
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private final class Session {
    private final SimulatedRedisPort.Connection connection;
    private final Guarantee readGuarantee;
    private final Map<String, Long> seen = new TreeMap<>();

    /**
     * A counter that only this connection writes, so the connection can increment it without
     * reading it.
     */
    private final Counter own = newCounter();

    private int inFlight;

    /**
     * Whether a command has failed. The session is then discarded, because a write with an unknown
     * outcome may still take effect.
     */
    private boolean hasFailed;

    Session(boolean readsStale) {
      connection = connect.apply(readsStale);
      readGuarantee = readsStale ? Guarantee.STALE : Guarantee.FRESH;
    }

    void begin() {
      int first = random.nextInt(COUNTERS);
      Counter one = shared.get(first);
      Counter other = shared.get((first + 1 + random.nextInt(COUNTERS - 1)) % COUNTERS);
      List<Counter> both = List.of(one, other);
      switch (random.nextInt(20)) {
        case 0, 16 ->
            sendAndCheck(
                List.of("INCR " + one.key), List.of(one), Guarantee.INCREMENT, () -> get(one));
        case 1 ->
            sendAndCheck(
                List.of("MULTI", "INCR " + one.key, "INCR " + other.key, "EXEC"),
                both,
                Guarantee.INCREMENT,
                () -> get(other));
        case 2 ->
            sendAndCheck(
                List.of(GET_SCRIPT + one.key), List.of(one), Guarantee.FRESH, () -> get(one));
        case 3 -> send(List.of("WATCH " + one.key), _ -> afterPause(() -> incrementWatched(one)));
        case 4, 5 -> setOwn();
        case 6, 7, 8 ->
            sendAndCheck(
                List.of("MGET " + one.key + " " + other.key), both, readGuarantee, () -> get(one));
        case 9, 10, 11, 12 -> get(pick(sessions).own);
        case 17, 18, 19 ->
            sendAndCheck(
                List.of(UNCACHEABLE_GET, "GET " + one.key),
                List.of(one),
                readGuarantee,
                () -> get(one));
        default -> get(one);
      }
    }

    private void get(Counter counter) {
      sendAndCheck(List.of("GET " + counter.key), List.of(counter), readGuarantee, () -> {});
    }

    private void setOwn() {
      long value = seen.getOrDefault(own.key, 0L) + 1;
      send(
          List.of("SET " + own.key + " " + value),
          _ -> {
            recordValue(own, value);
            get(own);
          });
    }

    /** Increments (raises) a counter under WATCH, with a GET followed by a SET in a MULTI. */
    private void incrementWatched(Counter counter) {
      Runnable increment =
          () -> {
            long value = seen.getOrDefault(counter.key, 0L) + 1;
            send(
                List.of("MULTI", "SET " + counter.key + " " + value, "EXEC"),
                reply -> {
                  if (!reply.equals("null")) {
                    world
                        .coverage()
                        .hitIf(
                            readGuarantee == Guarantee.STALE,
                            CoverageMark.STALE_SESSION_RAISED_BY_WATCH);
                    requireUniqueIncrement(counter, value);
                    recordValue(counter, value);
                  }
                });
          };
      sendAndCheck(List.of("GET " + counter.key), List.of(counter), Guarantee.FRESH, increment);
    }

    private void afterPause(Runnable step) {
      inFlight++;
      world.afterMillis(
          random.nextInt(MAX_PAUSE_MILLIS),
          () -> {
            inFlight--;
            step.run();
          });
    }

    /** Sends the commands, and checks the counter values in the last reply. */
    private void sendAndCheck(
        List<String> lines, List<Counter> counters, Guarantee guarantee, Runnable next) {
      long began = world.timeline().nowNanos();
      send(
          lines,
          reply -> {
            String[] values = reply.replaceAll("[\\[\\]]", "").split(", ", -1);
            for (int i = 0; i < counters.size(); i++) {
              long value = values[i].equals("null") ? 0 : Long.parseLong(values[i]);
              check(lines, counters.get(i), value, guarantee, began);
              recordValue(counters.get(i), value);
            }
            next.run();
          });
    }

    private void check(
        List<String> lines, Counter counter, long value, Guarantee guarantee, long began) {
      String description =
          "%s at %d ns gave %d for %s".formatted(lines.getLast(), began, value, counter.key);
      if (value < seen.getOrDefault(counter.key, 0L)) {
        throw new Violation("a connection reads its own writes, and never goes back", description);
      }
      if (value < counter.maxObservedBefore(began - MAX_STALENESS_NANOS)) {
        throw new Violation("no read is older than the bound", description);
      }
      if (value < counter.maxObservedBefore(began)) {
        if (guarantee != Guarantee.STALE) {
          throw new Violation("only plain reads at the second port may be stale", description);
        }
        world.coverage().hit(CoverageMark.STALE_SESSION_READ_OLD_VALUE);
      }
      if (guarantee == Guarantee.INCREMENT) {
        requireUniqueIncrement(counter, value);
      }
    }

    private void requireUniqueIncrement(Counter counter, long value) {
      if (!counter.increments.add(value)) {
        throw new Violation("no update is lost", counter.key + " was twice raised to " + value);
      }
    }

    private void recordValue(Counter counter, long value) {
      seen.put(counter.key, value);
      if (value > counter.maxObservedBefore(Long.MAX_VALUE)) {
        counter.observed.put(world.timeline().nowNanos(), value);
      }
    }

    private void send(List<String> lines, Consumer<String> onLastReply) {
      inFlight++;
      connection.send(
          lines,
          replies -> {
            inFlight--;
            List<String> texts = replies.stream().map(RedisText::of).toList();
            world.trace().event(0, "counter", lines.size(), replies.size(), texts.hashCode());
            hasFailed =
                texts.size() < lines.size()
                    || texts.stream()
                        .anyMatch(it -> it.startsWith("-") && !it.startsWith("-ERR a key"));
            if (!hasFailed) {
              onLastReply.accept(texts.getLast());
            }
          });
    }
  }
}
