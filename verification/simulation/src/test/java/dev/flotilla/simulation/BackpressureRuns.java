package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.MILLI;
import static dev.flotilla.simulation.BystanderCluster.put;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Runs in which clients write to a leader directly, as Java clients do, and faster than its group
 * can apply. Each throws a {@link Violation} if much unapplied work is left at the end, or if a
 * command is held too long.
 */
public final class BackpressureRuns {
  private static final Costs SLOW = new Costs(/* recordNanos= */ 200_000, /* diskReadNanos= */ 0);
  private static final Costs FAST = new Costs(40_000, 0);
  private static final Costs VERY_SLOW = new Costs(5 * MILLI, 0);

  private BackpressureRuns() {}

  /** The clients give up after 250 ms, so the limit on requests in flight bounds nothing. */
  public static void slowLeader(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, node -> node == 1 ? SLOW : FAST);
    CallOptions options = new CallOptions(250 * MILLI, null);
    for (ByteString key : cluster.keys("key:", 15_000, group -> group == 1)) {
      var _ = cluster.world.balancers().getFirst().router().execute(put(key, 0), options);
      cluster.runFor(MILLI / 3);
    }
    requireShortBacklog(cluster);
  }

  /** The leader answers quickly, so its clients notice nothing of the followers' backlog. */
  public static void slowFollowers(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, node -> node == 1 ? FAST : SLOW);
    List<ByteString> keys = cluster.keys("key:", 1_000, group -> group == 1);
    SplittableRandom random = new SplittableRandom(seed);
    cluster.startClients(
        32, cluster.now() + 3_000 * MILLI, () -> put(keys.get(random.nextInt(keys.size())), 0));
    cluster.runFor(3_000 * MILLI);
    requireShortBacklog(cluster);
  }

  /** The followers lag for seconds, and the group stays available. */
  public static void boundedHold(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, node -> node == 1 ? FAST : VERY_SLOW);
    if (writeAfterBurst(cluster) instanceof KvAnswer.Failed) {
      throw new Violation("leaders push back", "lagging followers have stopped a write");
    }
  }

  /** The leader lags for seconds, and drops a held command at its deadline. */
  public static void expiryWhileHeld(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, node -> node == 1 ? VERY_SLOW : FAST);
    var refusals = cluster.world.host(1).runtime().metrics().groups().get(1).proposalsNotApplied;
    long before = refusals.get();
    var _ = writeAfterBurst(cluster);
    cluster.runFor(50 * MILLI);
    if (refusals.get() == before) {
      throw new Violation("leaders push back", "a command is held beyond its deadline");
    }
  }

  private static KvAnswer writeAfterBurst(BystanderCluster cluster) {
    List<ByteString> keys = cluster.keys("key:", 200, group -> group == 1);
    var router = cluster.world.balancers().getFirst().router();
    var _ = router.executeAll(keys.stream().map(key -> put(key, 0)).toList(), CallOptions.DEFAULT);
    cluster.runFor(50 * MILLI);
    // A simulated replica lags only once another entry waits behind those that it is applying.
    var _ = router.execute(put(keys.getLast(), 0), CallOptions.DEFAULT);
    cluster.runFor(400 * MILLI);
    return cluster.await(
        router.execute(put(keys.getFirst(), 0), new CallOptions(200 * MILLI, null)));
  }

  private static void requireShortBacklog(BystanderCluster cluster) {
    long startNanos = cluster.now();
    long index = cluster.world.leaderStatus(1).lastIndex();
    cluster.runUntil(
        "the log is applied",
        () ->
            cluster.world.hosts().stream()
                .allMatch(host -> host.stateMachine(1).applied().index() >= index));
    long millis = (cluster.now() - startNanos) / MILLI;
    if (millis > 1_500) {
      throw new Violation("leaders push back", "the backlog is " + millis + " ms");
    }
  }
}
