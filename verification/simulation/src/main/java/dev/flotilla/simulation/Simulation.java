package dev.flotilla.simulation;

import dev.flotilla.simulation.backup.SimulatedBackups;
import dev.flotilla.simulation.check.CommandChecker;
import dev.flotilla.simulation.check.InvariantChecker;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.control.SimulatedControlPlane;
import dev.flotilla.simulation.control.SimulatedPlacement;
import dev.flotilla.simulation.faults.ControlFaults;
import dev.flotilla.simulation.faults.Nemesis;
import dev.flotilla.simulation.faults.TxnFaults;
import dev.flotilla.simulation.redis.RedisWorkload;
import dev.flotilla.simulation.workload.ElasticWorkload;
import dev.flotilla.simulation.workload.KvWorkload;
import dev.flotilla.simulation.workload.MvccWorkload;
import dev.flotilla.simulation.workload.TxnWorkload;
import dev.flotilla.simulation.workload.Workload;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Timeline;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes one deterministic simulation run. Faults are injected until a given time, after which
 * the cluster must converge within a time limit: each group has one leader, every operation has
 * completed, followers have caught up with equal states, terms are stable, and all requested
 * topology changes are done. Finally, the clients' history is checked.
 */
public final class Simulation {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final long CLIENTS_START_NANOS = 500 * NANOS_PER_MILLI;

  /** How long clients keep sending requests after all faults have ended. */
  private static final long LOAD_AFTER_FAULTS_NANOS = 1_000 * NANOS_PER_MILLI;

  /** The time limit for convergence after all faults have ended. */
  private static final long RECOVERY_NANOS = 30_000 * NANOS_PER_MILLI;

  /**
   * The time limit for convergence of a cluster with a control plane, which may still have to
   * migrate all slots.
   */
  private static final long RESHARDING_NANOS = 90_000 * NANOS_PER_MILLI;

  /**
   * The period of several election timeouts during which no term may increase after convergence.
   */
  private static final long STABLE_TERMS_NANOS = 4_000 * NANOS_PER_MILLI;

  /**
   * The extra time for the final read of all keys in a multi-site cluster, because the keys are
   * read sequentially.
   */
  private static final long CROSS_SITE_READ_NANOS = 8_000 * NANOS_PER_MILLI;

  /**
   * The time limit for replicas to reach the same log index, while expiring keys still add entries.
   */
  private static final long FINAL_CATCH_UP_NANOS = 5_000 * NANOS_PER_MILLI;

  private static final long POLL_NANOS = 50 * NANOS_PER_MILLI;

  /** The time without a leader after which the run's coverage statistics count a long outage. */
  private static final long LEADERLESS_NANOS = 3_000 * NANOS_PER_MILLI;

  /** The number of events after which a run is assumed not to terminate. */
  private static final long MAX_EVENTS = 4_000_000;

  private final Scenario scenario;

  /** The simulated time, network, hosts and balancers, with the run's first invariant violation. */
  private final World world;

  /** Checks the changes to the cluster state that the metadata group stores. */
  private final MetadataChecker metaChecker;

  private final ConvergenceCheck convergence;
  private final Workload workload;

  /** Injects the faults, as in Jepsen. */
  private final Nemesis nemesis;

  private final @Nullable SimulatedControlPlane control;
  private final @Nullable SimulatedBackups backups;

  private Simulation(Scenario scenario) {
    this.scenario = scenario;
    SimulatedStateMachines machines = new SimulatedStateMachines(scenario);
    this.world =
        new World(
            scenario.seed(),
            scenario.cluster(),
            machines,
            observed -> new InvariantChecker(observed, this::checker, this::isRemoved));
    this.metaChecker = new MetadataChecker(world.coverage());
    boolean hasBackups = scenario.features().contains(Scenario.Feature.BACKUPS);
    this.workload =
        switch (scenario.store()) {
          case KV -> new KvWorkload(world, scenario.workload(), metaChecker);
          case MVCC -> new MvccWorkload(world, scenario.workload(), List.copyOf(world.groups()));
          // The last argument adds a client of the MVCC (etcd) store. Runs with backups omit that
          // client, because it could delete the keys by which restored backups are checked.
          case KV_AND_MVCC ->
              new ElasticWorkload(world, scenario.workload(), metaChecker, !hasBackups);
        };
    if (scenario.features().contains(Scenario.Feature.CACHES)) {
      world.openCaches();
      workload.addCacheReaders();
    }
    ControlFaults controlFaults = null;
    // An elastic cluster has a control plane, which adds groups and migrates ("moves") slots. Its
    // optional planner places replicas and leaders.
    if (workload instanceof ElasticWorkload elastic) {
      if (scenario.features().contains(Scenario.Feature.BATCHES)) {
        elastic.sendBatches();
      }
      SimulatedPlacement placement =
          scenario.features().contains(Scenario.Feature.PLANNER)
              ? new SimulatedPlacement(world, metaChecker, scenario.links())
              : null;
      if (placement != null && SiteScenarios.isFaultFreeMultiSite(scenario)) {
        // Checks that the latency between data centers alone triggers no failure handling.
        placement.addLatencyToleranceCheck();
      }
      this.control =
          new SimulatedControlPlane(world, metaChecker, machines.kvSettings().toProto(), placement);
      if (scenario.features().contains(Scenario.Feature.QUOTAS)) {
        elastic.addQuotas(scenario.workload(), control.operator()::changeQuota);
      }
      TxnWorkload transactions = null;
      TxnFaults txnFaults = null;
      if (scenario.features().contains(Scenario.Feature.TRANSACTIONS)) {
        transactions = elastic.addTransactions(scenario.workload());
      }
      if (scenario.features().contains(Scenario.Feature.JOBS)) {
        elastic.addJobs();
      }
      RedisWorkload redis =
          scenario.features().contains(Scenario.Feature.REDIS)
              ? elastic.addRedis(
                  scenario.workload(),
                  scenario.features().contains(Scenario.Feature.REDIS_SUBSCRIBERS),
                  scenario.features().contains(Scenario.Feature.REDIS_KEY_COUNTS))
              : null;
      if (redis != null && scenario.features().contains(Scenario.Feature.UNCACHED_READS)) {
        redis.bypassCache();
      }
      if (redis != null && scenario.features().contains(Scenario.Feature.LARGE_VALUES)) {
        redis.useLargeValues();
      }
      if (redis != null && scenario.features().contains(Scenario.Feature.PAGED_STRINGS)) {
        redis.usePagedStrings();
      }
      if (scenario.features().contains(Scenario.Feature.LARGE_TRANSACTIONS)) {
        elastic.addLargeTransactions(scenario.features().contains(Scenario.Feature.HOT_KEYS));
      }
      if (scenario.features().contains(Scenario.Feature.FIELD_EXPIRY)) {
        elastic.addFieldExpiry();
      }
      if (scenario.features().contains(Scenario.Feature.REDIS_FLUSHES)) {
        elastic.addFlushes();
      }
      for (Scenario.Feature feature : scenario.features()) {
        if (feature.mix != null) {
          elastic.addDatabaseClients(feature.mix);
        }
      }
      if (scenario.features().contains(Scenario.Feature.REDIS_BURSTS)) {
        // Replaces the other Redis clients with bursts of concurrent writes.
        elastic.addRedisBursts();
      }
      if (scenario.features().contains(Scenario.Feature.OVERLAPPING_PIPELINES)) {
        elastic.addOverlappingWriters();
      }
      if (transactions != null || redis != null) {
        txnFaults = new TxnFaults(world, control);
        world.setRequestFilter(txnFaults);
        // Make slot migrations finish while the clients are still active.
        control.speedUpMoves();
      }
      this.backups =
          hasBackups
              ? new SimulatedBackups(world, control, metaChecker, transactions, redis)
              : null;
      controlFaults =
          // One of the faults floods a migrating slot with writes.
          new ControlFaults(world, control, elastic::saturateMigratingSlot, backups, txnFaults);
    } else {
      this.control = null;
      this.backups = null;
    }
    // The nemesis calls burst, which sends many writes, to make the log of an isolated leader grow
    // quickly.
    this.nemesis = new Nemesis(world, scenario.links(), workload::burst, controlFaults);
    this.convergence = new ConvergenceCheck(world, workload, control);
  }

  private boolean isRemoved(int group) {
    return metaChecker.isRemoved(group);
  }

  /**
   * Returns the checker of the commands that a group applies. With backups, the applied entries are
   * also recorded, so that restores can be checked against them.
   */
  private CommandChecker checker(int group) {
    CommandChecker checker = workload.checker(group);
    return backups == null ? checker : backups.withRecording(group, checker);
  }

  public static RunResult run(Scenario scenario) {
    return new Simulation(scenario).run();
  }

  public static RunResult run(long seed, Scenarios.Profile profile) {
    return run(Scenarios.generate(seed, profile));
  }

  private RunResult run() {
    int operations = 0;
    try {
      operations = runPhases();
    } catch (Violation e) {
      world.report(e);
    } catch (RuntimeException | StackOverflowError e) {
      world.report(new Violation("the simulation itself works", String.valueOf(e), e));
    }
    return new RunResult(
        scenario,
        world.violation(),
        world.trace().hash(),
        world.timeline().nowNanos(),
        operations,
        nemesis.injectedCount(),
        world.coverage(),
        world.trace().lastEvents());
  }

  private int runPhases() {
    Timeline time = world.timeline();
    world.network().setConditions(scenario.links());
    world.hosts().forEach(Host::start);
    time.at(CLIENTS_START_NANOS, workload::start);
    nemesis.schedule(scenario.faults());
    pollForLeaderlessGroups(0);
    long chaosNanos = scenario.faultsEndMillis() * NANOS_PER_MILLI;
    if (backups != null) {
      // This client makes numbered writes, of which every restored backup must contain a gapless
      // prefix.
      time.at(CLIENTS_START_NANOS, backups.sequentialWriter()::start);
      // Alternates between running the backup process's tasks and running the cluster.
      backups.runUntil(chaosNanos, this::runUntil);
    }
    runUntil(chaosNanos);
    if (world.violation() == null) {
      recover();
    }
    return world.violation() == null ? workload.checkHistory() : 0;
  }

  private void awaitConvergence(long healed) {
    Timeline time = world.timeline();
    while (world.violation() == null && !convergence.unmetConditions().isEmpty()) {
      if (time.nowNanos() > healed + (control == null ? RECOVERY_NANOS : RESHARDING_NANOS)) {
        throw new Violation(
            "everything recovers in time", String.join("; ", convergence.unmetConditions()));
      }
      runUntil(time.nowNanos() + POLL_NANOS);
    }
  }

  private void recover() {
    Timeline time = world.timeline();
    nemesis.healAll();
    long healed = time.nowNanos();
    runUntil(healed + LOAD_AFTER_FAULTS_NANOS);
    workload.stop();
    if (backups != null) {
      backups.sequentialWriter().stop();
    }
    awaitConvergence(healed);
    if (backups != null) {
      backups.check(this::runUntil);
      // A Prepare that a fault has delayed may have taken its locks meanwhile.
      awaitConvergence(healed);
    }
    workload.beginFinalRead();
    long terms = convergence.termSum();
    runUntil(time.nowNanos() + STABLE_TERMS_NANOS);
    if (world.topology().hasSites() && !workload.isFinalReadComplete()) {
      runUntil(time.nowNanos() + CROSS_SITE_READ_NANOS);
    }
    if (world.violation() == null) {
      if (!workload.isFinalReadComplete()) {
        throw new Violation(
            "everything can be read after recovery",
            workload.finalReadProgress() + "; " + String.join("; ", convergence.unmetConditions()));
      }
      if (convergence.termSum() != terms) {
        throw new Violation(
            "terms come to rest", "the sum went from " + terms + " to " + convergence.termSum());
      }
      long until = time.nowNanos() + FINAL_CATCH_UP_NANOS;
      while (!convergence.hasEqualPositions() && time.nowNanos() < until) {
        runUntil(time.nowNanos() + POLL_NANOS / 10);
      }
      convergence.checkEqualStates();
      if (control != null) {
        control.checkAfterConvergence();
      }
    }
  }

  private void runUntil(long untilNanos) {
    Timeline time = world.timeline();
    while (world.violation() == null && time.step(untilNanos)) {
      if (time.eventCount() > MAX_EVENTS) {
        throw new Violation(
            "a run comes to its end", time.eventCount() + " events by " + time.nowNanos() + " ns");
      }
    }
  }

  private void pollForLeaderlessGroups(long sinceNanos) {
    long now = world.timeline().nowNanos();
    long since = convergence.allGroupsHaveLeaders() ? now : sinceNanos;
    world
        .coverage()
        .hitIf(now - since > LEADERLESS_NANOS, CoverageMark.GROUP_WITHOUT_LEADER_FOR_SECONDS);
    world.timeline().after(LEADERLESS_NANOS / 6, () -> pollForLeaderlessGroups(since));
  }
}
