package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.Costs.USUAL;
import static dev.flotilla.simulation.BystanderCluster.MILLI;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.scan.RangeDelete;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.ReadPin;
import dev.flotilla.simulation.redis.RedisWorkRuns;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Runs one piece of long work beside a {@link SimulatedBystander}, with like costs for all, so that
 * their results can be compared. Each run returns the bystander when the work has ended.
 */
public final class LongWorkRuns {
  private static final int KEYS = 24_000;
  private static final long LIMIT_MILLIS = 50_000;
  private static final ByteString PREFIX = ByteString.copyFromUtf8("page:");

  private LongWorkRuns() {}

  public static void boundedExport(long seed) {
    export(seed).requireMeanAndP99(2.5, 10);
  }

  public static void boundedPrefixDelete(long seed) {
    prefixDelete(seed).requireMeanAndP99(4, 20);
  }

  static SimulatedBystander nothing(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    cluster.runFor(1_000 * MILLI);
    return bystander.stop();
  }

  static SimulatedBystander keys(long seed) {
    return RedisWorkRuns.besideBystander(
        seed, USUAL, 2 * KEYS, i -> "SET " + i + " v", "KEYS *absent*");
  }

  /** The set's records are pages, which cost more than small keys. */
  static SimulatedBystander largeCommand(long seed) {
    return RedisWorkRuns.besideBystander(
        seed,
        BystanderCluster.Costs.SLOW_CPU,
        KEYS / 3,
        i -> "ZADD {a}set %d ~a%1$d %1$d ~b%1$d %1$d ~c%1$d".formatted(i),
        "ZUNIONSTORE {a}copy 1 {a}set");
  }

  static SimulatedBystander flush(long seed) {
    return RedisWorkRuns.besideBystander(
        seed, USUAL, KEYS, i -> "SET {" + i / 20 + "}" + i + " v", "FLUSHDB");
  }

  static SimulatedBystander expiry(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    long dueNanos = cluster.now() + 15_000 * MILLI;
    cluster.load(cluster.keys("session:", KEYS, _ -> true), HostClock.wallMillisAt(dueNanos));
    cluster.runFor(dueNanos - 6_000 * MILLI - cluster.now());
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    cluster.runFor(dueNanos - cluster.now());
    bystander.restartMeasurement();
    return bystander.stopWhen(hasOnlyBystandersKeys(cluster), LIMIT_MILLIS);
  }

  static SimulatedBystander move(long seed) {
    BystanderCluster cluster = AdminWorkRuns.withFullSlot(seed);
    return SimulatedBystander.runningIn(cluster, seed)
        .stopWhen(AdminWorkRuns.startMove(cluster), LIMIT_MILLIS);
  }

  /** Reads the pages of all groups in key order, as an export to JSON lines does. */
  static SimulatedBystander export(long seed) {
    BystanderCluster cluster = withPages(seed);
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    Pin take = Pin.newBuilder().setKind(Pin.Kind.KIND_TAKE).setPrefix(PREFIX).build();
    KvAnswer pins = cluster.await(cluster.send(new KvRequest.Pinning(0, take)));
    ReadPin first =
        ReadPin.newBuilder()
            .setKind(ReadPin.Kind.KIND_KEYS_IN_ORDER)
            .setId(((KvAnswer.Committed) pins).results().getFirst().getRevision())
            .setPrefix(PREFIX)
            .setMaxBytes(1 << 20)
            .build();
    List<CompletableFuture<Integer>> counts =
        cluster.world.groups().stream().map(group -> countKeys(cluster, group, first)).toList();
    bystander.stopWhen(() -> counts.stream().allMatch(CompletableFuture::isDone), LIMIT_MILLIS);
    if (counts.stream().mapToInt(CompletableFuture::join).sum() != KEYS) {
      throw new Violation("maintenance ends", "the export lacks keys");
    }
    return bystander;
  }

  private static CompletableFuture<Integer> countKeys(
      BystanderCluster cluster, int group, ReadPin read) {
    return cluster
        .send(new KvRequest.PinnedRead(group, 0, read))
        .thenApply(KvAnswer.Keys.class::cast)
        .thenCompose(page ->
            page.next() instanceof ByteString next
                ? countKeys(cluster, group, read.toBuilder().setKey(next).build())
                    .thenApply(rest -> rest + page.keys().size())
                : CompletableFuture.completedFuture(page.keys().size()));
  }

  static SimulatedBystander prefixDelete(long seed) {
    BystanderCluster cluster = withPages(seed);
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    RouterProcess balancer = cluster.world.balancers().getFirst().process();
    RangeDelete deletes =
        new RangeDelete(
            balancer.router(), balancer.environment().ticker(), balancer.environment().timer());
    RangeDelete.Progress progress = RangeDelete.Progress.start(KeyInterval.ofPrefix(PREFIX));
    while (!progress.isDone()) {
      progress = cluster.await(deletes.stepAndPrefetch(progress, CallOptions.DEFAULT));
    }
    return bystander.stopWhen(hasOnlyBystandersKeys(cluster), LIMIT_MILLIS);
  }

  private static BystanderCluster withPages(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    cluster.load(cluster.keys(PREFIX.toStringUtf8(), KEYS, _ -> true), 0);
    return cluster;
  }

  private static BooleanSupplier hasOnlyBystandersKeys(BystanderCluster cluster) {
    return () -> cluster.storedKeys() <= SimulatedBystander.KEYS;
  }
}
