package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.DatabaseSteps.delete;
import static dev.flotilla.simulation.redis.RedisStepGenerator.get;
import static dev.flotilla.simulation.redis.RedisStepGenerator.multi;

import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Pairs of clients, of which one watches a key while a rival at another balancer uses the key or
 * its slot. Each pair has its own keys and history, so no other write can excuse an aborted EXEC or
 * hide a missed change.
 */
final class WatchClients {
  private static final int MAX_PAIRS = 300;
  private static final int MAX_RUNNING = 6;
  private static final long MILLIS = 1_000_000;

  /** Some watches last long enough for their slot to move. */
  private static final long MAX_WAIT_NANOS = 800 * MILLIS;

  /** A rival's commit falls between an EXEC's read and its commit only within about this time. */
  private static final long RACE_NANOS = 2 * MILLIS;

  private final World world;
  private final SplittableRandom random;
  private final List<SimulatedRedisPort> ports;
  private final DatabaseSteps steps;
  private final List<Pair> pairs = new ArrayList<>();
  private int running;

  WatchClients(World world, SplittableRandom random, List<SimulatedRedisPort> ports) {
    this.world = world;
    this.random = random;
    this.ports = ports;
    this.steps = new DatabaseSteps(random.split());
  }

  boolean isIdle() {
    return running == 0;
  }

  List<String> watchedKeys() {
    return pairs.stream().map(pair -> pair.watched).toList();
  }

  void begin() {
    if (running < MAX_RUNNING
        && pairs.size() < MAX_PAIRS
        && ports.stream().allMatch(SimulatedRedisPort::marksAbsentKeys)) {
      running++;
      pairs.add(new Pair("w" + pairs.size()));
      pairs.getLast().start();
    }
  }

  /** Checks the histories for linearizability, and returns the number of steps. */
  int checkHistories() {
    return pairs.stream().mapToInt(pair -> pair.history.check()).sum();
  }

  private final class Pair {
    final RedisHistory history = new RedisHistory(world);
    final String watched;
    private final String neighbor;

    /** The key that the EXEC writes. */
    private final String target;

    private final SimulatedRedisPort.Connection watcher;
    private final SimulatedRedisPort.Connection rival;

    Pair(String name) {
      watched = "{" + name + "}watched";
      neighbor = "{" + name + "}neighbor";
      target = List.of(watched, neighbor, name).get(random.nextInt(3));
      int first = random.nextInt(ports.size());
      watcher = ports.get(first).connectLongLived(/* readsStale= */ false);
      rival = ports.get((first + 1) % ports.size()).connectLongLived(/* readsStale= */ false);
    }

    void start() {
      switch (random.nextInt(6)) {
        case 0 -> sendAsRival(List.of(steps.set(watched)), this::watch);
        case 1 -> watchExpiringKey();
        default -> watch();
      }
    }

    /** The key expires before the WATCH, under it, or after the EXEC. */
    private void watchExpiringKey() {
      List<RedisStep> both = steps.setAndExpiry(watched, "PX " + random.nextInt(1, 20));
      history.allow(both.getLast(), world.timeline().nowNanos());
      sendAsRival(List.of(both.getFirst(), get(watched)), this::watch);
    }

    private void watch() {
      history.watch(
          watcher,
          watched,
          List.of(),
          watch -> {
            if (watch == null) {
              running--;
            } else {
              after(random.nextInt(3) == 0 ? MAX_WAIT_NANOS : MILLIS, () -> interfere(watch));
            }
          });
    }

    private void interfere(RedisHistory.Watch watch) {
      Runnable exec = () -> history.exec(watch, List.of(steps.set(target)), () -> running--);
      Runnable watchAndExec = () -> history.watch(rival, watched, List.of(), _ -> exec.run());
      switch (random.nextInt(8)) {
        case 0, 1 -> sendAsRival(List.of(steps.set(neighbor)), exec);
        case 2 -> sendAsRival(List.of(steps.set(neighbor), delete(watched)), exec);
        case 3 -> sendAsRival(List.of(steps.set(neighbor)), watchAndExec);
        case 4 -> sendAsRival(steps.createAndDelete(watched, neighbor), watchAndExec);
        default -> {
          // The read of the target shows which of the two transactions came first.
          running++;
          sendAsRival(
              List.of(multi(List.of(get(target), steps.set(watched), delete(watched)))),
              () -> running--);
          after(RACE_NANOS, exec);
        }
      }
    }

    private void sendAsRival(List<RedisStep> pipeline, Runnable next) {
      history.send(rival, pipeline, _ -> next.run());
    }

    private void after(long maxNanos, Runnable task) {
      world.timeline().after(random.nextLong(maxNanos), task);
    }
  }
}
