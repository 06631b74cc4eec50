package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.MILLI;
import static dev.flotilla.simulation.BystanderCluster.get;
import static dev.flotilla.simulation.BystanderCluster.put;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * Runs that bound what a bystander feels of maintenance and of a slow disk, and how long the
 * maintenance takes, in simulated time. Each throws a {@link Violation} if a bound is exceeded.
 */
public final class MaintenanceRuns {
  /** A step of an expiry, which removes 64 keys, then takes about 2.5 ms. */
  private static final Costs USUAL = new Costs(/* recordNanos= */ 10_000, /* diskReadNanos= */ 0);

  private static final Costs SLOW_CPU = new Costs(50_000, 0);
  private static final Costs SLOW_DISK = new Costs(10_000, 2 * MILLI);
  private static final IntPredicate ALL_GROUPS = _ -> true;
  private static final int BYSTANDER_KEYS = 30;

  private MaintenanceRuns() {}

  /** Without clients, an expiry runs at full speed, although clients have waited before. */
  public static void expiryAlone(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    List<ByteString> keys = cluster.keys("busy:", BYSTANDER_KEYS, ALL_GROUPS);
    SplittableRandom random = new SplittableRandom(seed);
    cluster.startClients(2_000, cluster.now() + 400 * MILLI, () -> put(any(keys, random), 0));
    cluster.runFor(1_000 * MILLI);
    loadExpiringKeys(cluster, 12_000, ALL_GROUPS);
    requireAtMost("the expiry's duration", awaitExpiry(cluster), 800);
  }

  /** All groups remove keys at once, on the threads that the bystander needs. */
  public static void expiryBesideBystander(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    Supplier<KvRequest> bystander = bystander(cluster, seed, ALL_GROUPS);
    loadExpiringKeys(cluster, 36_000, ALL_GROUPS);
    cluster.startBystander(bystander);
    requireAtMost("the expiry's duration", awaitExpiry(cluster), 5_000);
    requireAtMost("the bystander's median", cluster.stopBystander(50), 3);
  }

  /** The keys expire in group 1. Its slow follower leads the bystander's group. */
  public static void expiryWithSlowVoter(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, node -> node == 2 ? SLOW_CPU : USUAL);
    Supplier<KvRequest> bystander = bystander(cluster, seed, group -> group == 2);
    loadExpiringKeys(cluster, 18_000, group -> group == 1);
    cluster.startBystander(bystander);
    awaitExpiry(cluster);
    requireAtMost("the bystander's median", cluster.stopBystander(50), 15);
  }

  /**
   * Clients that always wait too long leave the expiry its least share and no more, although they
   * send few requests because they wait.
   */
  public static void expiryUnderSaturation(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> new Costs(200_000, 0));
    List<ByteString> keys = cluster.keys("busy:", BYSTANDER_KEYS, group -> group == 1);
    cluster.load(keys, 0);
    long dueNanos = loadExpiringKeys(cluster, 1_280, group -> group == 1);
    SplittableRandom random = new SplittableRandom(seed);
    long[] replies = cluster.startClients(100, Long.MAX_VALUE, () -> get(any(keys, random)));
    requireAtMost("the expiry's duration", awaitExpiry(cluster), 12_000);
    requireAtMost(
        "the time per hundred replies", 100 * (cluster.now() - dueNanos) / replies[0], 30);
  }

  public static void readsOnSlowDisk(long seed) {
    onSlowDisk(seed, BystanderCluster::get, 15, 3);
  }

  /** An entry that is committed before its records have arrived still holds up its group. */
  public static void writesOnSlowDisk(long seed) {
    onSlowDisk(seed, key -> put(key, 0), 100, 25);
  }

  /** Clients use random keys, most of which no cache has, while the bystander reads its own. */
  private static void onSlowDisk(
      long seed,
      Function<ByteString, KvRequest> request,
      long millisPerHundred,
      long medianMillis) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> SLOW_DISK);
    List<ByteString> keys = cluster.keys("page:", 1 << 15, ALL_GROUPS);
    List<ByteString> own = cluster.keys("mine:", BYSTANDER_KEYS, ALL_GROUPS);
    cluster.load(own, 0);
    SplittableRandom random = new SplittableRandom(seed);
    long[] replies =
        cluster.startClients(
            32, cluster.now() + 1_000 * MILLI, () -> request.apply(any(keys, random)));
    cluster.startBystander(() -> get(any(own, random)));
    cluster.runFor(1_000 * MILLI);
    requireAtMost(
        "the time per hundred replies", 100 * 1_000 * MILLI / replies[0], millisPerHundred);
    requireAtMost("the bystander's median", cluster.stopBystander(50), medianMillis);
  }

  private static Supplier<KvRequest> bystander(
      BystanderCluster cluster, long seed, IntPredicate groups) {
    List<ByteString> keys = cluster.keys("mine:", BYSTANDER_KEYS, groups);
    cluster.load(keys, 0);
    SplittableRandom random = new SplittableRandom(seed);
    return () -> random.nextBoolean() ? get(any(keys, random)) : put(any(keys, random), 0);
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

  private static long awaitExpiry(BystanderCluster cluster) {
    long startNanos = cluster.now();
    while (cluster.storedKeys() > BYSTANDER_KEYS) {
      cluster.runFor(10 * MILLI);
      requireAtMost("the expiry's duration", cluster.now() - startNanos, 30_000);
    }
    return cluster.now() - startNanos;
  }

  private static void requireAtMost(String what, long nanos, long limitMillis) {
    if (nanos > limitMillis * MILLI) {
      throw new Violation(
          "clients do not notice maintenance",
          "%s is %d µs, over %d ms".formatted(what, nanos / 1_000, limitMillis));
    }
  }
}
