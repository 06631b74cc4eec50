package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.Costs.USUAL;
import static dev.flotilla.simulation.BystanderCluster.MILLI;
import static dev.flotilla.simulation.BystanderCluster.put;
import static dev.flotilla.simulation.BystanderCluster.requireAtMost;

import com.google.protobuf.ByteString;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Violation;
import java.util.List;

/**
 * Runs in which a follower returns, and catches up from its leader's log. Each throws a {@link
 * Violation} if clients wait too long, or the follower stays behind.
 */
public final class CatchUpRuns {
  private static final int VALUE_BYTES = 32 << 10;

  /** The missed writes exceed the log's cache by this much, but cause no snapshot. */
  private static final int UNCACHED_BYTES = 6 << 20;

  /** More entries than a restarted follower has in its own log but has not applied. */
  private static final int ENTRIES_PAST_LOCAL_LOG = 8;

  private static final long NANOS_PER_READ_BYTE = 25;

  private final BystanderCluster cluster;
  private final Host returning;
  private final List<ByteString> keys;

  private CatchUpRuns(long seed, int uncachedBytes) {
    cluster = new BystanderCluster(seed, _ -> USUAL);
    returning = cluster.world.host(3);
    returning.kill();
    long missedBytes = uncachedBytes + RaftOptions.DEFAULT.maxCachedBytes();
    keys = cluster.keys("file:", (int) (missedBytes / VALUE_BYTES), group -> group == 1);
    keys.forEach(key -> cluster.await(cluster.send(put(key, VALUE_BYTES, 0))));
  }

  /** Each entry that the leader reads from its disk suspends it. */
  public static void besideBystander(long seed) {
    returnBesideBystander(seed).requirePercentile(99, 60);
  }

  static SimulatedBystander returnBesideBystander(long seed) {
    CatchUpRuns run = new CatchUpRuns(seed, UNCACHED_BYTES);
    long firstCached = run.leadersLastIndex() - run.keys.size() + UNCACHED_BYTES / VALUE_BYTES;
    long[] busyUntilNanos = {0};
    run.cluster.onAppend((sender, append) -> {
      if (append.getPrevIndex() < firstCached) {
        long now = run.cluster.now();
        busyUntilNanos[0] =
            Math.max(busyUntilNanos[0], now) + append.getSerializedSize() * NANOS_PER_READ_BYTE;
        sender.pause(busyUntilNanos[0] - now);
      }
    });
    SimulatedBystander bystander =
        new SimulatedBystander(run.cluster, seed, group -> group == 1)
            .startAndWarmUp(SimulatedBystander.USUAL_PER_SECOND);
    long index = run.leadersLastIndex();
    run.returning.start();
    return bystander.stopWhen(() -> run.hasApplied(index), 1_500);
  }

  /**
   * The writer sends 1.3 MB a second, more than one small step for each of the follower's syncs.
   */
  public static void slowFollowerBesideWriter(long seed) {
    CatchUpRuns run = new CatchUpRuns(seed, UNCACHED_BYTES / 3); // leaves room for the writer
    run.startOnSlowDisk(/* syncMillis= */ 300);
    long before = run.entriesBehind();
    run.keepWriting(/* intervalMillis= */ 25);
    run.cluster.runFor(3_000 * MILLI);
    if (run.entriesBehind() >= before) {
      throw new Violation("maintenance ends", "the follower has fallen further behind");
    }
  }

  /** The other follower fails, so a write commits only after the whole catch-up. */
  public static void followerThatCommitsNeed(long seed) {
    CatchUpRuns run = new CatchUpRuns(seed, UNCACHED_BYTES);
    run.startOnSlowDisk(/* syncMillis= */ 100);
    run.cluster.world.host(2).kill();
    long sentNanos = run.cluster.now();
    run.cluster.await(run.cluster.send(put(run.keys.getFirst(), 0)));
    requireAtMost("the write's latency", run.cluster.now() - sentNanos, 2_500);
  }

  private void startOnSlowDisk(long syncMillis) {
    returning.start();
    long applied = returning.stateMachine(1).applied().index();
    returning.diskFaults().setSyncNanos(syncMillis * MILLI);
    cluster.runUntil(
        "the follower has applied new entries from the leader",
        () -> hasApplied(applied + ENTRIES_PAST_LOCAL_LOG));
  }

  private void keepWriting(int intervalMillis) {
    var _ = cluster.send(put(keys.getFirst(), VALUE_BYTES, 0));
    cluster.world.afterMillis(intervalMillis, () -> keepWriting(intervalMillis));
  }

  private long entriesBehind() {
    return leadersLastIndex() - returning.stateMachine(1).applied().index();
  }

  private long leadersLastIndex() {
    return cluster.world.leaderStatus(1).lastIndex();
  }

  private boolean hasApplied(long index) {
    return returning.stateMachine(1).applied().index() >= index;
  }
}
