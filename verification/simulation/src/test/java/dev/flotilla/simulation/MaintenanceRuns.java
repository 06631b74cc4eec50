package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.Costs.SLOW_CPU;
import static dev.flotilla.simulation.BystanderCluster.Costs.USUAL;
import static dev.flotilla.simulation.BystanderCluster.MILLI;
import static dev.flotilla.simulation.BystanderCluster.get;
import static dev.flotilla.simulation.BystanderCluster.put;
import static dev.flotilla.simulation.BystanderCluster.requireAtMost;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntPredicate;

/**
 * Runs that bound what a bystander feels of a mass expiry and of a slow disk, and how long the
 * expiry takes, in simulated time. Each throws a {@link Violation} if a bound is exceeded.
 */
public final class MaintenanceRuns {
  private static final Costs SLOW_DISK = new Costs(10_000, 2 * MILLI);
  private static final IntPredicate ALL_GROUPS = _ -> true;

  private MaintenanceRuns() {}

  /** Without clients, an expiry runs at full speed, although clients have waited before. */
  public static void expiryAlone(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    List<ByteString> keys = cluster.keys("busy:", SimulatedBystander.KEYS, ALL_GROUPS);
    SplittableRandom random = new SplittableRandom(seed);
    cluster.startClients(2_000, cluster.now() + 400 * MILLI, () -> put(any(keys, random), 0));
    cluster.runFor(1_000 * MILLI);
    loadExpiringKeys(cluster, 12_000, ALL_GROUPS);
    cluster.awaitWork(hasExpired(cluster), cluster.now(), 800);
  }

  /** All groups remove keys at once, on the threads that the bystander needs. */
  public static void expiryBesideBystander(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    SimulatedBystander bystander = new SimulatedBystander(cluster, seed, ALL_GROUPS);
    loadExpiringKeys(cluster, 36_000, ALL_GROUPS);
    bystander.start(SimulatedBystander.USUAL_PER_SECOND, /* writePercent= */ 50);
    bystander.stopWhen(hasExpired(cluster), 7_000).requirePercentile(50, 3);
    bystander.requirePercentile(99, 15);
  }

  /** The expiry ends during the slow start, so most writes meet no step, and sweep nothing. */
  public static void shortExpiryBesideWriter(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> new Costs(20_000, 0));
    SimulatedBystander bystander = new SimulatedBystander(cluster, seed, group -> group == 1);
    long dueNanos = cluster.now() + 8_000 * MILLI;
    cluster.load(
        cluster.keys("session:", 2_000, group -> group == 1), HostClock.wallMillisAt(dueNanos));
    cluster.runFor(dueNanos - 300 * MILLI - cluster.now());
    bystander.start(SimulatedBystander.USUAL_PER_SECOND, /* writePercent= */ 100);
    cluster.runFor(300 * MILLI);
    bystander.restartMeasurement();
    bystander.stopWhen(hasExpired(cluster), 2_500).requireMeanAndP99(1.7, 9);
  }

  /** The keys expire in group 1. Its slow follower leads the bystander's group. */
  public static void expiryWithSlowVoter(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, node -> node == 2 ? SLOW_CPU : USUAL);
    SimulatedBystander bystander = new SimulatedBystander(cluster, seed, group -> group == 2);
    loadExpiringKeys(cluster, 18_000, group -> group == 1);
    bystander.start(SimulatedBystander.USUAL_PER_SECOND, /* writePercent= */ 50);
    bystander.stopWhen(hasExpired(cluster), 10_000).requirePercentile(50, 15);
    bystander.requirePercentile(99, 300);
  }

  /**
   * Clients that always wait too long leave the expiry its least share and no more, although they
   * send few requests because they wait.
   */
  public static void expiryUnderSaturation(long seed) {
    underSaturation(seed, /* freeBytes= */ -1, 12_000, 30);
  }

  /** Little free space is a debt, for which the expiry gets up to half of the time. */
  public static void expiryOnFillingDisk(long seed) {
    underSaturation(seed, NodeOptions.Limits.DEFAULT.diskReserveBytes() * 3 / 2, 4_000, 50);
  }

  /** Urgent steps do not give way to those of the other two leaders. */
  public static void expiryOnAllFillingDisks(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> new Costs(200_000, 0));
    long freeBytes = NodeOptions.Limits.DEFAULT.diskReserveBytes() * 3 / 2;
    cluster.world.hosts().forEach(host -> host.setFreeBytes(freeBytes));
    List<ByteString> keys = cluster.keys("busy:", SimulatedBystander.KEYS, _ -> true);
    cluster.load(keys, 0);
    long dueNanos = loadExpiringKeys(cluster, 3_000, _ -> true);
    SplittableRandom random = new SplittableRandom(seed);
    cluster.startClients(/* clients= */ 30, Long.MAX_VALUE, () -> get(any(keys, random)));
    cluster.awaitWork(hasExpired(cluster), dueNanos, 2_950);
  }

  private static void underSaturation(
      long seed, long freeBytes, long limitMillis, int millisPerHundred) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> new Costs(200_000, 0));
    cluster.world.host(1).setFreeBytes(freeBytes);
    List<ByteString> keys = cluster.keys("busy:", SimulatedBystander.KEYS, group -> group == 1);
    cluster.load(keys, 0);
    long dueNanos = loadExpiringKeys(cluster, 1_280, group -> group == 1);
    SplittableRandom random = new SplittableRandom(seed);
    long[] replies = cluster.startClients(100, Long.MAX_VALUE, () -> get(any(keys, random)));
    cluster.awaitWork(hasExpired(cluster), dueNanos, limitMillis);
    requireAtMost(
        "the time per hundred replies",
        100 * (cluster.now() - dueNanos) / replies[0],
        millisPerHundred);
  }

  /**
   * Another program keeps stalling the leader, so the share stays at a floor of 1 %. The backlog's
   * age is a debt, which raises that floor.
   */
  public static void expiryHeldBackForLong(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    Host leader = cluster.world.host(1);
    leader.runtime().budget().setFloorPercent(1);
    SimulatedBystander bystander = new SimulatedBystander(cluster, seed, group -> group == 1);
    loadExpiringKeys(cluster, 24_000, group -> group == 1);
    keepStalling(leader);
    bystander.start(/* perSecond= */ 100, /* writePercent= */ 0);
    bystander.stopWhen(hasExpired(cluster), 60_000).requirePercentile(99, 30);
  }

  /** One node leads all three groups. Their waits overlap, so the debt grows as for one. */
  public static void expiryHeldBackInSeveralGroups(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    cluster.placeLeader(/* group= */ 2, /* node= */ 1);
    cluster.placeLeader(/* group= */ 3, /* node= */ 1);
    Host leader = cluster.world.host(1);
    leader.runtime().budget().setFloorPercent(1);
    SimulatedBystander bystander = new SimulatedBystander(cluster, seed, ALL_GROUPS);
    loadExpiringKeys(cluster, 12_000, ALL_GROUPS);
    keepStalling(leader);
    bystander.start(/* perSecond= */ 100, /* writePercent= */ 0);
    cluster.runFor(12_000 * MILLI);
    // Twelve seconds are 0.02 of the ten minutes to full debt.
    double debt = leader.runtime().budget().debt(BackgroundKind.CLEANUP);
    if (debt < 0.015 || debt > 0.025) {
      throw new Violation("clients do not notice maintenance", "the debt is " + debt);
    }
  }

  private static void keepStalling(Host host) {
    host.pause(20 * MILLI);
    host.world().afterMillis(40, () -> keepStalling(host));
  }

  public static void readsOnSlowDisk(long seed) {
    onSlowDisk(new BystanderCluster(seed, _ -> SLOW_DISK), seed, BystanderCluster::get, 15, 3);
  }

  /** A roll call that fetches keys from the disk does not hold up the next ones. */
  public static void cachedReadsOnSlowDisk(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> SLOW_DISK);
    var _ = cluster.world.balancers().getFirst().process().openCache();
    onSlowDisk(cluster, seed, BystanderCluster::get, 11, 3);
  }

  /** An entry that is committed before its records have arrived still holds up its group. */
  public static void writesOnSlowDisk(long seed) {
    onSlowDisk(new BystanderCluster(seed, _ -> SLOW_DISK), seed, key -> put(key, 0), 100, 25);
  }

  /** Clients use random keys, most of which no cache has, while the bystander reads its own. */
  private static void onSlowDisk(
      BystanderCluster cluster,
      long seed,
      Function<ByteString, KvRequest> request,
      int millisPerHundred,
      int medianMillis) {
    List<ByteString> keys = cluster.keys("page:", 1 << 15, ALL_GROUPS);
    SimulatedBystander bystander = new SimulatedBystander(cluster, seed, ALL_GROUPS);
    SplittableRandom random = new SplittableRandom(seed);
    long[] replies =
        cluster.startClients(
            32, cluster.now() + 1_000 * MILLI, () -> request.apply(any(keys, random)));
    bystander.start(SimulatedBystander.USUAL_PER_SECOND, /* writePercent= */ 0);
    cluster.runFor(1_000 * MILLI);
    requireAtMost(
        "the time per hundred replies", 100 * 1_000 * MILLI / replies[0], millisPerHundred);
    bystander.stop().requirePercentile(50, medianMillis);
  }

  private static ByteString any(List<ByteString> keys, SplittableRandom random) {
    return keys.get(random.nextInt(keys.size()));
  }

  /** Writes keys that expire at one moment, waits for that moment, and returns it. */
  private static long loadExpiringKeys(BystanderCluster cluster, int count, IntPredicate groups) {
    long dueNanos = cluster.now() + 15_000 * MILLI;
    cluster.load(cluster.keys("session:", count, groups), HostClock.wallMillisAt(dueNanos));
    cluster.runFor(dueNanos - cluster.now());
    return dueNanos;
  }

  private static BooleanSupplier hasExpired(BystanderCluster cluster) {
    return () -> cluster.storedKeys() <= SimulatedBystander.KEYS;
  }
}
