package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.MILLI;
import static dev.flotilla.simulation.BystanderCluster.get;
import static dev.flotilla.simulation.BystanderCluster.put;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.common.level.Levels;
import dev.flotilla.raft.NodeOptions.Limits;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Runs in which an open loop writes several times faster than some followers apply. Each throws a
 * {@link Violation} if a backlog exceeds its bound, or if the bound harms the group.
 */
public final class FollowerBacklogRuns {
  private static final Costs SLOW = new Costs(/* recordNanos= */ 5 * MILLI, /* diskReadNanos= */ 0);
  private static final int VALUE_BYTES = 8 << 10;
  private static final int WRITES_PER_SECOND = 250;
  private static final long WAL_BYTES = 12 << 20;
  private static final long MAX_BACKLOG_BYTES =
      WAL_BYTES / 4 + RaftOptions.DEFAULT.maxAppendBytes();

  private final BystanderCluster cluster;
  private final List<ByteString> keys;
  private int promptWrites;
  private long sentBytes;

  private FollowerBacklogRuns(long seed, IntPredicate isSlow) {
    Limits usual = Limits.DEFAULT;
    Limits limits =
        new Limits(
            usual.maxQueuedBytes(),
            usual.maxQueuedRequests(),
            usual.maxPeerBytes(),
            usual.maxEntryBytes(),
            usual.compactBytes(),
            usual.compactEntries(),
            usual.keepBytes(),
            WAL_BYTES,
            usual.defaultTimeoutMillis(),
            usual.diskReserveBytes());
    cluster =
        new BystanderCluster(
            seed, node -> isSlow.test(node) ? SLOW : Costs.USUAL, Levels.NEWEST, List.of(), limits);
    keys = cluster.keys("key:", WRITES_PER_SECOND, group -> group == 1);
    cluster.await(cluster.send(get(keys.getFirst())));
    cluster.onAppend((_, append) -> sentBytes += append.getSerializedSize());
  }

  /**
   * Clients notice nothing, and the leader resends little, although reads cause many heartbeats.
   */
  public static void oneSlowFollower(long seed) {
    FollowerBacklogRuns run = new FollowerBacklogRuns(seed, node -> node == 3);
    int seconds = 8;
    run.writeAndRead(seconds);
    run.requireRecovery();
    long writes = (long) seconds * WRITES_PER_SECOND;
    require(run.promptWrites == writes, "only " + run.promptWrites + " writes were prompt");
    long copies = run.sentBytes / (writes * VALUE_BYTES);
    require(copies < 3, "the leader has sent each entry " + copies + " times");
  }

  /** The leader's delay of commands does not slow an open loop. */
  public static void slowMajority(long seed) {
    FollowerBacklogRuns run = new FollowerBacklogRuns(seed, node -> node != 1);
    run.writeAndRead(/* seconds= */ 4);
    run.requireRecovery();
  }

  /** The new leader serves no read until the slow follower has stored the term's first entry. */
  public static void failover(long seed) {
    FollowerBacklogRuns run = new FollowerBacklogRuns(seed, node -> node == 3);
    run.writeAndRead(/* seconds= */ 4);
    run.cluster.world.host(1).kill();
    run.cluster.runUntil("a new leader", () -> run.cluster.world.host(2).status(1).leader() > 1);
    long sinceNanos = run.cluster.now();
    run.cluster.await(run.cluster.send(get(run.keys.getFirst())));
    long millis = (run.cluster.now() - sinceNanos) / MILLI;
    require(millis < 700, "the new leader's first read took " + millis + " ms");
    run.requireRecovery();
  }

  /** Writes resume long before the slow follower has applied what it lacks, and go on promptly. */
  public static void neededFollower(long seed) {
    FollowerBacklogRuns run = new FollowerBacklogRuns(seed, node -> node == 3);
    run.writeAndRead(/* seconds= */ 5);
    run.cluster.world.host(2).kill();
    long sinceNanos = run.cluster.now();
    for (ByteString key : run.keys.subList(0, 20)) {
      run.cluster.await(run.cluster.send(put(key, 0)));
    }
    long millis = (run.cluster.now() - sinceNanos) / MILLI;
    require(millis < 3_000, "the writes took " + millis + " ms");
  }

  private void writeAndRead(int seconds) {
    var router = cluster.world.balancers().getFirst().router();
    for (int second = 0; second < seconds; second++) {
      for (ByteString key : keys) {
        long dueNanos = cluster.now() + 50 * MILLI;
        var _ =
            router
                .execute(put(key, VALUE_BYTES, 0), CallOptions.DEFAULT)
                .thenAccept(answer ->
                    promptWrites +=
                        answer instanceof KvAnswer.Written && cluster.now() < dueNanos ? 1 : 0);
        var _ = router.execute(get(key), CallOptions.DEFAULT);
        cluster.runFor(1_000 * MILLI / WRITES_PER_SECOND);
      }
      requireBoundedBacklog(cluster.world.host(3));
    }
  }

  private static void requireBoundedBacklog(Host host) {
    CoreStatus status = host.status(1);
    long bytes =
        host.view(1).log().entries(status.appliedIndex() + 1, status.lastIndex()).stream()
            .mapToLong(Entry::sizeBytes)
            .sum();
    require(bytes <= MAX_BACKLOG_BYTES, "a follower has " + bytes + " unapplied bytes");
  }

  private void requireRecovery() {
    long index = cluster.world.leaderStatus(1).lastIndex();
    cluster.runUntil(
        "the slow follower has caught up",
        () -> cluster.world.host(3).stateMachine(1).applied().index() >= index);
    cluster.await(cluster.send(put(keys.getFirst(), 0)));
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("backlogs are bounded", otherwise);
    }
  }
}
