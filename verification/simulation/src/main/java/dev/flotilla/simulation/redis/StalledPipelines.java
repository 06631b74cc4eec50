package dev.flotilla.simulation.redis;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Checks the ordering of Redis pipelines in a simulation. Sends two writes, of which the first
 * fails either briefly or until the balancer gives up and rejects it. The second write arrives
 * separately, and must neither overtake the first nor take effect without it.
 */
final class StalledPipelines {
  private static final int READ_AFTER_NANOS = 250_000_000;
  private static final long SHORT_OUTAGE_NANOS = 400_000_000;
  private static final long BEYOND_TIMEOUT_NANOS = 3_500_000_000L;

  private final World world;
  private final SplittableRandom random;
  private int count;
  private int inFlight;

  StalledPipelines(World world, SplittableRandom random) {
    this.world = world;
    this.random = random;
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  /** Starts one check against the given balancer's Redis server. */
  void begin(SimulatedRedisPort port) {
    String first = "first:" + ++count;
    String second = "second:" + count;
    String write = random.nextBoolean() ? "SET " + first + " 1" : "INCR " + first;
    List<String> lines = List.of(write, "SET " + second + " 1");
    port.refuseWrites(first, random.nextInt(4) == 0 ? BEYOND_TIMEOUT_NANOS : SHORT_OUTAGE_NANOS);
    List<Reply> concurrentRead = new ArrayList<>();
    List<String> read = List.of("MGET " + first + " " + second);
    world
        .timeline()
        .after(READ_AFTER_NANOS, () -> port.connect().send(read, concurrentRead::addAll));
    inFlight++;
    int gapNanos = random.nextBoolean() ? 0 : random.nextInt(READ_AFTER_NANOS);
    // Send one command immediately, and the other after the gap.
    port.connect().send(lines, 1, gapNanos, replies -> check(lines, replies, concurrentRead));
  }

  private void check(List<String> lines, List<Reply> replies, List<Reply> concurrentRead) {
    inFlight--;
    List<String> texts = replies.stream().map(RedisText::of).toList();
    if (texts.size() < lines.size()) {
      return; // the balancer has died
    }
    if (EngineErrors.isTransient(replies.getFirst()) && replies.getLast().equals(Reply.OK)) {
      throw new Violation(
          "nothing takes effect behind a refused command", lines + " gave " + texts);
    }
    if (!texts.getFirst().startsWith("-")
        && concurrentRead.contains(Reply.array(Reply.NULL, Reply.bulk("1")))) {
      throw new Violation(
          "a pipeline takes effect in order", "a read saw only the last of " + lines);
    }
  }
}
