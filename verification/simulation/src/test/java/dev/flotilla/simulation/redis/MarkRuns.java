package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Scripted runs for the rules of WATCH's marks that need thousands of keys, or minutes. */
public final class MarkRuns {
  private static final List<Runnable> SCRIPTS =
      List.of(
          () -> new MarkRuns(/* groups= */ 16).theOldestMarksGiveWay(),
          () -> new MarkRuns(/* groups= */ 1).aMarkLastsTenMinutes(),
          () -> new MarkRuns(/* groups= */ 1).theSweepSparesMarks());

  private static final String ABORT_RULE = "an EXEC is aborted only for a reason";
  private static final String WATCHED = "{t}watched";
  private static final int SLOT = Slots.of(RedisKeys.of(0, ByteString.copyFromUtf8(WATCHED)));
  private static final int KEYS_PER_COMMAND = 500;

  private final CountingCluster cluster;
  private int keys;

  private MarkRuns(int groups) {
    cluster = new CountingCluster(PausableCluster.ONE_LOOP_SEED, groups, /* connections= */ 0);
  }

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    SCRIPTS.forEach(Runnable::run);
  }

  /** Checks the rule with this number. */
  public static void checkOneRule(long seed) {
    SCRIPTS.get(Math.floorMod(seed - 1, SCRIPTS.size())).run();
  }

  private void theOldestMarksGiveWay() {
    int group = cluster.world.topology().slots().groupOf(SLOT);
    int slots =
        cluster.world.topology().slots().ranges(group).stream()
            .mapToInt(range -> range.to() - range.from())
            .sum();
    int limit = Math.max(4_096, 8 * slots);
    while (keys < limit) {
      watchNewKeys();
    }
    SimulatedRedisPort.Connection recent = watch(WATCHED);
    watchNewKeys();

    requireExecSucceeds(recent, "a recent mark was evicted");
    long marks = cluster.countRecords(group, SLOT, KeyCodec::isMark);
    if (marks > limit) {
      throw new Violation("a group has a bounded number of marks", marks + " exceed " + limit);
    }
  }

  private void watchNewKeys() {
    watch(newKeys(""));
  }

  private String newKeys(String suffix) {
    return IntStream.range(0, KEYS_PER_COMMAND)
        .mapToObj(_ -> "{t}" + keys++ + suffix)
        .collect(Collectors.joining(" "));
  }

  /** The key is flushed, and its record is still stored when the WATCH comes. */
  private void theSweepSparesMarks() {
    call(connect(), "SET " + WATCHED + " v");
    while (keys < 6_000) {
      call(connect(), "MSET " + newKeys(" v"));
    }
    call(connect(), "FLUSHDB");
    SimulatedRedisPort.Connection watcher = watch(WATCHED);
    passSeconds(10);
    requireExecSucceeds(watcher, "the sweep has removed the mark");
  }

  /** The second WATCH renews the mark, and the first one's EXEC comes after its original end. */
  private void aMarkLastsTenMinutes() {
    SimulatedRedisPort.Connection early = watch(WATCHED);
    call(connect(), "SET {t}other v");
    passSeconds(120);
    watch(WATCHED);
    passSeconds(590);
    requireExecSucceeds(early, "the mark has expired or changed");
  }

  private void passSeconds(int seconds) {
    for (int i = 0; i < seconds; i += 10) {
      long endNanos = cluster.world.timeline().nowNanos() + 10_000 * PausableCluster.MILLI;
      cluster.world.timeline().at(endNanos, () -> {});
      cluster.runUntil("time passes", () -> cluster.world.timeline().nowNanos() >= endNanos);
    }
  }

  /** Without its mark, the watch would be broken by any write in the slot. */
  private void requireExecSucceeds(SimulatedRedisPort.Connection watcher, String otherwise) {
    call(connect(), "SET {t}other v");
    if (!call(watcher, "MULTI", "SET " + WATCHED + " v", "EXEC").equals("[OK]")) {
      throw new Violation(ABORT_RULE, otherwise);
    }
  }

  private SimulatedRedisPort.Connection watch(String names) {
    SimulatedRedisPort.Connection connection = connect();
    String reply = call(connection, "WATCH " + names);
    if (!reply.equals("OK")) {
      throw new Violation("a WATCH without faults succeeds", reply);
    }
    return connection;
  }

  private SimulatedRedisPort.Connection connect() {
    return cluster.port.connectLongLived(/* readsStale= */ false);
  }

  private String call(SimulatedRedisPort.Connection connection, String... lines) {
    List<String> replies = new ArrayList<>();
    connection.sendForLastReply(List.of(lines), replies::add);
    cluster.runUntil("the command is answered", () -> !replies.isEmpty());
    return replies.getFirst();
  }
}
