package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.redis.RedisWorkRuns;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** Simulations in which work costs time. {@code -Dflotilla.maintenance.seeds=20} runs more. */
@Tag("slow")
final class MaintenanceSimulationTest {
  private static final long SEEDS = Long.getLong("flotilla.maintenance.seeds", 1);

  @BeforeAll
  static void silenceTheNodes() {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
  }

  static List<Named<LongConsumer>> runs() {
    return List.of(
        Named.of("an expiry alone", MaintenanceRuns::expiryAlone),
        Named.of("an expiry beside a bystander", MaintenanceRuns::expiryBesideBystander),
        Named.of("an expiry with a slow voter", MaintenanceRuns::expiryWithSlowVoter),
        Named.of("an expiry under saturation", MaintenanceRuns::expiryUnderSaturation),
        Named.of("a short expiry beside a writer", MaintenanceRuns::shortExpiryBesideWriter),
        Named.of("an expiry on a filling disk", MaintenanceRuns::expiryOnFillingDisk),
        Named.of("an expiry that is held back for long", MaintenanceRuns::expiryHeldBackForLong),
        Named.of("an expiry on three filling disks", MaintenanceRuns::expiryOnAllFillingDisks),
        Named.of("KEYS", RedisWorkRuns::keys),
        Named.of("the replay after a restart", WriteBackRuns::replay),
        Named.of("a few slow reads", WriteBackRuns::mostlyFastReads),
        Named.of("a checkpoint and a fast read", WriteBackRuns::handOffs),
        Named.of("a deleted collection", RedisWorkRuns::deletedCollection),
        Named.of("collections that are replaced", RedisWorkRuns::replacedCollections),
        Named.of("a flush's sweep", RedisWorkRuns::flush),
        Named.of("a large COPY", RedisWorkRuns::largeCopy),
        Named.of("a large ZREMRANGEBYSCORE", RedisWorkRuns::largeRemoval),
        Named.of("a large MSET", RedisWorkRuns::largeMset),
        Named.of("a large MSET on a slow CPU", RedisWorkRuns::largeMsetOnSlowCpu),
        Named.of("an expiry of hash fields", RedisWorkRuns::fieldExpiry),
        Named.of("a move", AdminWorkRuns::move),
        Named.of("a move beside a small application", AdminWorkRuns::moveBesideSmallApplication),
        Named.of("a move whose handover times out", AdminWorkRuns::moveAfterTimedOutHandover),
        Named.of("a move under saturation", AdminWorkRuns::moveUnderSaturation),
        Named.of("an expiry in several groups", MaintenanceRuns::expiryHeldBackInSeveralGroups),
        Named.of("an export", LongWorkRuns::boundedExport),
        Named.of("a delete by prefix", LongWorkRuns::boundedPrefixDelete),
        Named.of("a size scan", AdminWorkRuns::sizeScan),
        Named.of("a size scan on a filling disk", AdminWorkRuns::sizeScanOnFillingDisk),
        Named.of("a new quota's count", AdminWorkRuns::quotaCount),
        Named.of("a compaction of history", AdminWorkRuns::historyCompaction),
        Named.of("an eviction after a quota is lowered", EvictionRuns::loweredQuota),
        Named.of("a count and an eviction on a slow disk", EvictionRuns::newQuotaOnSlowDisk),
        Named.of("an eviction beside a saturating writer", EvictionRuns::saturatingWriter),
        Named.of("an eviction among adjacent hot keys", EvictionRuns::adjacentHotKeys),
        Named.of("the steps of etcd's cleanup", MvccCleanupRuns::stepSizes),
        Named.of("a snapshot transfer", AdminWorkRuns::snapshotTransfer),
        Named.of("a snapshot for a busy node", AdminWorkRuns::snapshotToBusyReceiver),
        Named.of("a follower's catch-up", CatchUpRuns::besideBystander),
        Named.of("a slow follower's catch-up", CatchUpRuns::slowFollowerBesideWriter),
        Named.of("a catch-up that commits need", CatchUpRuns::followerThatCommitsNeed),
        Named.of("reads on a slow disk", MaintenanceRuns::readsOnSlowDisk),
        Named.of("cached reads on a slow disk", MaintenanceRuns::cachedReadsOnSlowDisk),
        Named.of("writes on a slow disk", MaintenanceRuns::writesOnSlowDisk));
  }

  @ParameterizedTest
  @MethodSource("runs")
  void delaysStayWithinTheirBounds(LongConsumer run) {
    for (long i = 1; i <= SEEDS; i++) {
      long seed = i;
      assertThatNoException().as("seed %d", seed).isThrownBy(() -> run.accept(seed));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SWARM", "ELASTIC", "CACHES", "LARGE"})
  void historiesStayLinearizableWhileStepsAreHeldBackAndReadsOvertaken(Profile profile) {
    for (long seed = 1; seed <= SEEDS; seed++) {
      RunResult result =
          Simulation.run(Scenarios.generate(seed, profile).with(Scenario.Feature.WORK_COSTS));
      assertThat(result.violation()).as("seed %d", seed).isNull();
    }
  }
}
