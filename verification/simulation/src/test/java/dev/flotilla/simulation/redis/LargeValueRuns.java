package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.BystanderCluster.MILLI;

import dev.flotilla.kv.KvSettings;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.simulation.BystanderCluster;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Runs for the rules of large values that need real sizes or minutes, which the random scenarios
 * lack. Each throws a {@link Violation} if its rule is broken.
 */
public final class LargeValueRuns {
  private static final int RECORD_BYTES = KvSettings.DEFAULT.maxValueBytes();
  private static final int VALUE_BYTES = 6_000_000;
  private static final int MARK_BYTES = 60;

  private final long seed;
  private final BystanderCluster cluster;
  private final SimulatedRedisPort port;
  private int rewrites;

  private LargeValueRuns(long seed) {
    this.seed = seed;
    cluster = new BystanderCluster(seed, _ -> new Costs(10_000, 0));
    port = newPort();
  }

  /** Returns a Redis server that shares neither queues nor cached pages with the others. */
  private SimulatedRedisPort newPort() {
    return new SimulatedRedisPort(
        cluster.world,
        cluster.world.balancers().getFirst().process(),
        RECORD_BYTES,
        new ValueSizes(
            RECORD_BYTES, ValueSizes.STANDARD.chunkBytes(), ValueSizes.STANDARD.maxBytes()),
        /* bypassesCache= */ true,
        SimulatedRedisPort.JobMode.ORDINARY_WITHOUT_FAULTS,
        new SplittableRandom(seed));
  }

  /** A GET needs several requests, while another client keeps changing both ends of the string. */
  public static void readUnderRewrites(long seed) {
    LargeValueRuns run = new LargeValueRuns(seed);
    String stored = run.call(run.port, "SET k " + "x".repeat(VALUE_BYTES));
    require(stored.equals("OK"), "a large string is stored", stored);
    run.keepRewriting();
    run.cluster.runUntil("the string changes", () -> run.rewrites > 2);

    run.requireOneVersion(VALUE_BYTES);
    // A hole at the end cheaply makes the string too long for an optimistic read.
    String size = run.call(run.port, "SETRANGE k " + JobLimits.ORDINARY_ELEMENT_BYTES + " x");
    run.requireOneVersion(Integer.parseInt(size));
  }

  private void requireOneVersion(int size) {
    String value = call(newPort(), "GET k");
    require(value.length() == size, "a large read finishes under rewrites", value);
    boolean marksMatch = value.regionMatches(0, value, VALUE_BYTES - MARK_BYTES, MARK_BYTES);
    require(marksMatch, "a large read sees one version", value);
  }

  private void keepRewriting() {
    String mark = String.valueOf(100_000 + ++rewrites).repeat(MARK_BYTES / 6);
    String atEnd = "SETRANGE k " + (VALUE_BYTES - MARK_BYTES) + " " + mark;
    port.connectLongLived(false)
        .sendForLastReply(
            List.of("MULTI", "SETRANGE k 0 " + mark, atEnd, "EXEC"), _ -> keepRewriting());
  }

  public static void messageExpires(long seed) {
    LargeValueRuns run = new LargeValueRuns(seed);
    // A script makes the text, because the simulated port replaces that of some PUBLISH commands.
    String script = "return^redis.call('PUBLISH','c',string.rep('x'," + (RECORD_BYTES + 1) + "))";
    String reply = run.call(run.port, "EVAL " + script + " 0");
    require(reply.equals("0") && run.cluster.storedKeys() > 0, "a large message is stored", reply);

    for (int seconds = 0; seconds < 130; seconds++) {
      run.cluster.runFor(1_000 * MILLI);
    }

    long keys = run.cluster.storedKeys();
    require(keys == 0, "a large message expires", keys + " keys remain");
  }

  private String call(SimulatedRedisPort server, String line) {
    List<String> replies = new ArrayList<>();
    server.connectLongLived(false).sendForLastReply(List.of(line), replies::add);
    cluster.runUntil("the command is answered", () -> !replies.isEmpty());
    return replies.getFirst();
  }

  private static void require(boolean holds, String rule, String found) {
    if (!holds) {
      throw new Violation(rule, found.substring(0, Math.min(200, found.length())));
    }
  }
}
