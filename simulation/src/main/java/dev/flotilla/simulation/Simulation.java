package dev.flotilla.simulation;

import dev.flotilla.simulation.backup.SimulatedBackups;
import dev.flotilla.simulation.check.CommandChecker;
import dev.flotilla.simulation.check.InvariantChecker;
import dev.flotilla.simulation.check.MetaChecker;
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
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Mark;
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
  private static final long DISTANT_READS_NANOS = 8_000 * NANOS_PER_MILLI;

  /**
   * The time limit for replicas to reach the same log index, while expiring keys still add entries.
   */
  private static final long LAST_ENTRIES_NANOS = 5_000 * NANOS_PER_MILLI;

  private static final long POLL_NANOS = 50 * NANOS_PER_MILLI;
  private static final long LEADERLESS_NANOS = 3_000 * NANOS_PER_MILLI;

  /** The number of events after which a run is assumed not to terminate. */
  private static final long MAX_EVENTS = 4_000_000;

  private final Scenario scenario;
  private final World world;
  private final MetaChecker meta;
  private final ConvergenceCheck convergence;
  private final Workload workload;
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
    this.meta = new MetaChecker(world.marks());
    boolean backedUp = scenario.services().contains(Scenario.Service.BACKUPS);
    this.workload =
        switch (scenario.store()) {
          case KV -> new KvWorkload(world, scenario.workload(), meta);
          case MVCC -> new MvccWorkload(world, scenario.workload(), List.copyOf(world.groups()));
          case BOTH -> new ElasticWorkload(world, scenario.workload(), meta, !backedUp);
        };
    if (scenario.services().contains(Scenario.Service.CACHES)) {
      world.openCaches();
      workload.addCacheReaders();
    }
    ControlFaults controlFaults = null;
    if (workload instanceof ElasticWorkload elastic) {
      if (scenario.services().contains(Scenario.Service.BATCHES)) {
        elastic.sendBatches();
      }
      SimulatedPlacement placement =
          scenario.services().contains(Scenario.Service.PLANNER)
              ? new SimulatedPlacement(world, meta, scenario.links())
              : null;
      if (placement != null && SiteScenarios.hasOnlyDistance(scenario)) {
        placement.checkThatDistanceIsHarmless();
      }
      this.control =
          new SimulatedControlPlane(world, meta, machines.kvSettings().toProto(), placement);
      if (scenario.services().contains(Scenario.Service.QUOTAS)) {
        elastic.addQuotas(scenario.workload(), control.operator()::changeQuota);
      }
      TxnWorkload transactions = null;
      TxnFaults txnFaults = null;
      if (scenario.services().contains(Scenario.Service.TRANSACTIONS)) {
        transactions = elastic.addTransactions(scenario.workload());
      }
      RedisWorkload redis =
          scenario.services().contains(Scenario.Service.REDIS)
              ? elastic.addRedis(
                  scenario.workload(),
                  scenario.services().contains(Scenario.Service.LISTENERS),
                  scenario.services().contains(Scenario.Service.KEY_COUNTS))
              : null;
      if (redis != null && scenario.services().contains(Scenario.Service.ORDINARY_READS)) {
        redis.readOrdinarily();
      }
      if (scenario.services().contains(Scenario.Service.LARGE_JOBS)) {
        elastic.addLargeJobs(scenario.services().contains(Scenario.Service.HOT_KEYS));
      }
      if (scenario.services().contains(Scenario.Service.FIELD_EXPIRY)) {
        elastic.addFieldExpiry();
      }
      if (scenario.services().contains(Scenario.Service.REDIS_BURSTS)) {
        elastic.addRedisBursts();
      }
      if (transactions != null || redis != null) {
        txnFaults = new TxnFaults(world, control);
        world.setFilter(txnFaults);
        control.hurryMoves();
      }
      this.backups =
          backedUp ? new SimulatedBackups(world, control, meta, transactions, redis) : null;
      controlFaults = new ControlFaults(world, control, elastic::saturate, backups, txnFaults);
    } else {
      this.control = null;
      this.backups = null;
    }
    this.nemesis = new Nemesis(world, scenario.links(), workload::burst, controlFaults);
    this.convergence = new ConvergenceCheck(world, workload, control);
  }

  private boolean isRemoved(int group) {
    return meta.isRemoved(group);
  }

  private CommandChecker checker(int group) {
    CommandChecker checker = workload.checker(group);
    return backups == null ? checker : backups.recording(group, checker);
  }

  public static RunResult run(Scenario scenario) {
    return new Simulation(scenario).run();
  }

  public static RunResult run(long seed, Scenarios.Profile profile) {
    return run(Scenarios.draw(seed, profile));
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
        nemesis.injected(),
        world.marks(),
        world.trace().lastEvents());
  }

  private int runPhases() {
    Timeline time = world.timeline();
    world.network().setConditions(scenario.links());
    world.hosts().forEach(Host::start);
    time.at(CLIENTS_START_NANOS, workload::start);
    nemesis.schedule(scenario.faults());
    watchForLeaderlessness(0);
    long chaosNanos = scenario.chaosMillis() * NANOS_PER_MILLI;
    if (backups != null) {
      time.at(CLIENTS_START_NANOS, backups.chain()::start);
      backups.runUntil(chaosNanos, this::runUntil);
    }
    runUntil(chaosNanos);
    if (world.violation() == null) {
      recover();
    }
    return world.violation() == null ? workload.checkHistory() : 0;
  }

  private void recover() {
    Timeline time = world.timeline();
    nemesis.healEverything();
    long healed = time.nowNanos();
    runUntil(healed + LOAD_AFTER_FAULTS_NANOS);
    workload.stop();
    if (backups != null) {
      backups.chain().stop();
    }
    while (world.violation() == null && !convergence.missing().isEmpty()) {
      if (time.nowNanos() > healed + (control == null ? RECOVERY_NANOS : RESHARDING_NANOS)) {
        throw new Violation(
            "everything recovers in time", String.join("; ", convergence.missing()));
      }
      runUntil(time.nowNanos() + POLL_NANOS);
    }
    if (backups != null) {
      backups.check(this::runUntil);
    }
    workload.beginFinalRead();
    long terms = convergence.terms();
    runUntil(time.nowNanos() + STABLE_TERMS_NANOS);
    if (world.topology().hasSites() && !workload.isFinalReadComplete()) {
      runUntil(time.nowNanos() + DISTANT_READS_NANOS);
    }
    if (world.violation() == null) {
      if (!workload.isFinalReadComplete()) {
        throw new Violation(
            "everything can be read after recovery",
            workload.finalReadProgress() + "; " + String.join("; ", convergence.missing()));
      }
      if (convergence.terms() != terms) {
        throw new Violation(
            "terms come to rest", "the sum went from " + terms + " to " + convergence.terms());
      }
      long until = time.nowNanos() + LAST_ENTRIES_NANOS;
      while (!convergence.hasEqualPositions() && time.nowNanos() < until) {
        runUntil(time.nowNanos() + POLL_NANOS / 10);
      }
      convergence.checkEqualStates();
      if (control != null) {
        control.checkAtRest();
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

  private void watchForLeaderlessness(long sinceNanos) {
    long now = world.timeline().nowNanos();
    long since = convergence.allGroupsHaveLeaders() ? now : sinceNanos;
    world.marks().hitIf(now - since > LEADERLESS_NANOS, Mark.GROUP_WITHOUT_LEADER_FOR_SECONDS);
    world.timeline().after(LEADERLESS_NANOS / 6, () -> watchForLeaderlessness(since));
  }
}
