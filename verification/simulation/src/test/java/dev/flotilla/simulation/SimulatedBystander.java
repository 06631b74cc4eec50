package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.MILLI;
import static dev.flotilla.simulation.BystanderCluster.get;
import static dev.flotilla.simulation.BystanderCluster.put;
import static dev.flotilla.simulation.BystanderCluster.requireAtMost;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/**
 * A small application that has nothing to do with a cluster's other work. It sends requests at a
 * fixed rate, whether or not the earlier ones are answered.
 *
 * <p>Its p99 shows how long the steps of background work are, and its mean how often they run.
 */
public final class SimulatedBystander {
  static final int KEYS = 30;
  static final int USUAL_PER_SECOND = 500;

  private final BystanderCluster cluster;
  private final List<ByteString> keys;
  private final SplittableRandom random;
  private final List<Long> latencies = new ArrayList<>();
  private long startNanos;
  private long stopNanos;
  private boolean isStopped;

  /** Writes the bystander's keys to the chosen groups. */
  SimulatedBystander(BystanderCluster cluster, long seed, IntPredicate groups) {
    this.cluster = cluster;
    keys = cluster.keys("mine:", KEYS, groups);
    random = new SplittableRandom(seed);
    cluster.load(keys, 0);
  }

  /** Returns a bystander that has been reading and writing in all groups for a while. */
  public static SimulatedBystander runningIn(BystanderCluster cluster, long seed) {
    return new SimulatedBystander(cluster, seed, _ -> true).startAndWarmUp(USUAL_PER_SECOND);
  }

  /** Lets the nodes forget the delays of earlier loads, and then notice the bystander. */
  SimulatedBystander startAndWarmUp(int perSecond) {
    cluster.runFor(5_000 * MILLI);
    start(perSecond, /* writePercent= */ 50);
    cluster.runFor(300 * MILLI);
    restartMeasurement();
    return this;
  }

  void start(int perSecond, int writePercent) {
    restartMeasurement();
    keepSending(1_000 * MILLI / perSecond, writePercent);
  }

  void restartMeasurement() {
    latencies.clear();
    startNanos = cluster.now();
  }

  private void keepSending(long intervalNanos, int writePercent) {
    if (!isStopped) {
      long sentNanos = cluster.now();
      ByteString key = keys.get(random.nextInt(KEYS));
      KvRequest request = random.nextInt(100) < writePercent ? put(key, 0) : get(key);
      var _ = cluster.send(request).thenRun(() -> latencies.add(cluster.now() - sentNanos));
      cluster.world.timeline().after(intervalNanos, () -> keepSending(intervalNanos, writePercent));
    }
  }

  /** Runs until the work is done, which must be within so long of the measurement's start. */
  public SimulatedBystander stopWhen(BooleanSupplier isDone, long limitMillis) {
    cluster.awaitWork(isDone, startNanos, limitMillis);
    return stop();
  }

  SimulatedBystander stop() {
    isStopped = true;
    stopNanos = cluster.now();
    cluster.runFor(1_000 * MILLI);
    latencies.sort(null);
    return this;
  }

  long measuredNanos() {
    return stopNanos - startNanos;
  }

  long meanNanos() {
    return latencies.stream().mapToLong(Long::longValue).sum() / latencies.size();
  }

  long percentileNanos(int percentile) {
    return latencies.get(latencies.size() * percentile / 100);
  }

  public void requireMeanAndP99(double meanMillis, double p99Millis) {
    requireAtMost("the bystander's mean", meanNanos(), meanMillis);
    requirePercentile(99, p99Millis);
  }

  void requirePercentile(int percentile, double limitMillis) {
    requireAtMost("the bystander's p" + percentile, percentileNanos(percentile), limitMillis);
  }
}
