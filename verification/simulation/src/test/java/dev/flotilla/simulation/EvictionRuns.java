package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.Costs.USUAL;
import static dev.flotilla.simulation.BystanderCluster.MILLI;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.simulation.BystanderCluster.Costs;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import java.util.List;

/**
 * Runs that bound what a {@link SimulatedBystander} feels of a cache's eviction, and how far the
 * cache exceeds its quota. Each throws a {@link Violation} if a bound is exceeded.
 */
public final class EvictionRuns {
  /** The approximate size of a key with its value. */
  private static final long KEY_BYTES = 112;

  private final BystanderCluster cluster;

  private EvictionRuns(long seed, Costs costs) {
    cluster =
        new BystanderCluster(seed, _ -> costs, Levels.NEWEST, List.of(Topology.METADATA_GROUP));
  }

  public static void loweredQuota(long seed) {
    EvictionRuns run = new EvictionRuns(seed, USUAL);
    run.setQuota(10_000);
    run.write("c:", 8_000);
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.commitQuota(2_000);
    run.cluster.runUntil("eviction begins", () -> run.cluster.storedKeys() < 8_000);
    bystander.restartMeasurement();
    bystander.stopWhen(() -> run.cluster.storedKeys() < 2_000, 3_500).requireMeanAndP99(1.5, 7);
  }

  /** The keys share a slot, so that only their own records are read from the disk. */
  public static void newQuotaOnSlowDisk(long seed) {
    EvictionRuns run = new EvictionRuns(seed, new Costs(10_000, 2 * MILLI));
    run.cluster.load(run.cluster.keys("c:{a}", 5_000, _ -> true), 0);
    SimulatedBystander bystander = SimulatedBystander.runningIn(run.cluster, seed);
    run.setQuota(2_000);
    bystander.stopWhen(() -> run.cluster.storedKeys() < 2_000, 9_000).requireMeanAndP99(1.6, 10);
  }

  public static void saturatingWriter(long seed) {
    EvictionRuns run = new EvictionRuns(seed, USUAL);
    run.setQuota(2_000);
    for (int i = 0; i < 40; i++) {
      run.write("c:" + i + ":", 1_000);
      run.requireKeysAtMost(26_000);
    }
    run.requireKeysAtMost(9_000);
  }

  private void requireKeysAtMost(int keys) {
    if (cluster.storedKeys() > keys) {
      throw new Violation("eviction keeps up", cluster.storedKeys() + " keys, over " + keys);
    }
  }

  /** The search meets more adjacent hot keys than several steps examine. */
  public static void adjacentHotKeys(long seed) {
    EvictionRuns run = new EvictionRuns(seed, USUAL);
    run.setQuota(10_000);
    run.write("c:stale", 3_000);
    List<ByteString> hot = run.write("c:hot", 4_000);
    run.setQuota(6_500);
    run.cluster.runUntil("keys are evicted", () -> run.cluster.storedKeys() < 6_500);
    long lost = 0;
    for (int i = 0; i < hot.size(); i += 10) {
      KvAnswer answer = run.cluster.await(run.cluster.send(BystanderCluster.get(hot.get(i))));
      lost += answer instanceof KvAnswer.Absent ? 1 : 0;
    }
    if (lost > 0) {
      throw new Violation("the least recently used keys go first", lost + " sampled hot keys went");
    }
  }

  private List<ByteString> write(String prefix, int count) {
    List<ByteString> keys = cluster.keys(prefix, count, group -> group == 1);
    cluster.load(keys, 0);
    return keys;
  }

  /** Returns once the groups have had the time to learn of the quota. */
  private void setQuota(int keys) {
    commitQuota(keys);
    cluster.runFor(1_000 * MILLI);
  }

  private void commitQuota(int keys) {
    StateStore store =
        StateStore.backedBy(cluster.world.balancers().getFirst().process().metaStore());
    Quota.Builder quota =
        Quota.newBuilder()
            .setPrefix(ByteString.copyFromUtf8("c:"))
            .setBytes(keys * KEY_BYTES)
            .setEvicts(true)
            .setExactSizes(true);
    QuotaList quotas = QuotaList.newBuilder().addQuotas(quota).build();
    cluster.runFor(1_000 * MILLI);
    cluster.await(
        store.commit(new StateChange(cluster.await(store.read())).put(StateKeys.QUOTAS, quotas)));
  }
}
