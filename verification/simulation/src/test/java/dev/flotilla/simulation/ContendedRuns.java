package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;
import static dev.flotilla.simulation.ScriptedRuns.cluster;
import static dev.flotilla.simulation.ScriptedRuns.withKeyspace;

import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.faults.TxnStep;
import dev.flotilla.simulation.workload.WorkloadPlan;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Short runs in which transactions compete for few keys. Each group has one replica, because the
 * faults are those of coordinators and their steps.
 */
public final class ContendedRuns {
  private static final int START = 1_000;
  private static final Topology CLUSTER = cluster(2, 2, 0, "1", "1", "2");

  private ContendedRuns() {}

  /** Clients hardly pause, and the reads of a snapshot are far apart. */
  public static Scenario busy(long seed) {
    return scenario(
        seed, 4, 4, List.of(fault(Kind.TXN_TROUBLE).amount(1).lasting(9_000).at(START)), 2_000);
  }

  /** Steps come late and twice, and the disks fill up at the end. */
  public static Scenario lateSteps(long seed) {
    return scenario(
        seed,
        8,
        10,
        List.of(
            fault(Kind.TXN_TROUBLE).amount(18).lasting(9_000).at(START),
            fault(Kind.HASTY_RESOLVERS).amount(40).lasting(9_000).at(START),
            fault(Kind.COORDINATOR_STALLS)
                .amount(TxnStep.COMMIT.encode(false))
                .lasting(200)
                .at(1_500),
            fault(Kind.DISKS_IN_RESERVE).lasting(9_000).at(2_900)),
        4_000);
  }

  /** Coordinators stall for longer than the lease of a range lock, or die with one. */
  public static Scenario lostLeases(long seed) {
    List<Fault> faults = new ArrayList<>();
    faults.add(fault(Kind.TXN_TROUBLE).amount(10).lasting(9_000).at(START));
    int afterLock = TxnStep.LOCK.encode(true);
    faults.add(fault(Kind.COORDINATOR_STALLS).amount(afterLock).lasting(1_000).at(START));
    faults.add(fault(Kind.COORDINATOR_DIES).amount(afterLock).lasting(100).at(2_300));
    int beforeCommit = TxnStep.LARGE_COMMIT.encode(false);
    faults.add(fault(Kind.COORDINATOR_DIES).amount(beforeCommit).lasting(100).at(3_500));
    return scenario(seed, 4, 4, faults, 4_500);
  }

  /** Coordinators die at each step, while half of the slots move there and back. */
  public static Scenario moves(long seed) {
    List<Fault> faults = new ArrayList<>();
    faults.add(fault(Kind.TXN_TROUBLE).amount(8).lasting(9_000).at(START));
    faults.addAll(Collections.nCopies(6, fault(Kind.RESOLVES_HELD_IN_MOVE).lasting(120).at(START)));
    // Eager resolvers first raise the ballot fences. They then stop, so that they do not mask the
    // coordinators' bugs.
    faults.add(fault(Kind.HASTY_RESOLVERS).amount(5).lasting(1_200).at(600));
    faults.add(fault(Kind.TXN_TROUBLE).amount(20).lasting(900).at(600));
    for (TxnStep step : TxnStep.ORDINARY) {
      int atMillis = START + 600 * step.ordinal();
      faults.add(
          fault(Kind.COORDINATOR_DIES)
              .amount(step.encode(seed % 2 == 0))
              .lasting(100)
              .at(atMillis));
    }
    // The amounts give the second group the weight 3, then 1, and then the first the weight 3.
    faults.add(fault(Kind.WEIGH_GROUP).amount(2).at(1_700));
    faults.add(fault(Kind.WEIGH_GROUP).at(2_900));
    faults.add(fault(Kind.WEIGH_GROUP).amount(5).at(3_200));
    return scenario(seed, 24, 15, faults, 4_500);
  }

  /** Nothing else delays the clients, so moves find the locks of commits in their slots. */
  public static Scenario movesOfLocks(long seed) {
    List<Fault> faults =
        new ArrayList<>(
            Collections.nCopies(6, fault(Kind.RESOLVES_HELD_IN_MOVE).lasting(120).at(START)));
    faults.add(fault(Kind.WEIGH_GROUP).amount(2).at(1_100));
    faults.add(fault(Kind.WEIGH_GROUP).at(2_000));
    return scenario(seed, 48, 15, faults, 3_000);
  }

  /** A group goes down with the locks of commits, for longer than a resolver waits for it. */
  public static Scenario absentParticipant(long seed) {
    List<Fault> faults = new ArrayList<>();
    faults.add(fault(Kind.KILL).node(2).lasting(6_000).at(1_000));
    faults.add(fault(Kind.HASTY_RESOLVERS).amount(5).lasting(9_000).at(1_000));
    for (int atMillis = 800; atMillis < 1_000; atMillis += 50) {
      faults.add(fault(Kind.COORDINATOR_DIES).amount(TxnStep.RESOLVE.encode(false)).at(atMillis));
    }
    return scenario(seed, 24, 15, faults, 7_200);
  }

  /** Cuts are taken while dead coordinators have left committed writes in their locks. */
  public static Scenario cuts(long seed) {
    return cuts(seed, /* faultMillis= */ 2_500);
  }

  private static Scenario cuts(long seed, int faultMillis) {
    List<Fault> faults = new ArrayList<>();
    for (int atMillis = START; atMillis < 2_000; atMillis += 100) {
      faults.add(fault(Kind.COORDINATOR_DIES).amount(TxnStep.RESOLVE.encode(false)).at(atMillis));
    }
    return TxnScenarios.withClients(
        Scenario.Feature.TRANSACTIONS,
        BackupScenarios.of(seed, withKeyspace(CLUSTER, "2"), faults, faultMillis)
            .withWorkload(workload(24, 20)),
        false);
  }

  /** A job queue runs beside few other clients, and only its workers have faults. */
  public static Scenario jobs(long seed) {
    return scenario(seed, 4, 1_000, List.of(), 3_000).with(Scenario.Feature.JOBS);
  }

  /** Returns the scenario with Redis clients instead of transaction clients. */
  public static Scenario ofRedis(Scenario run) {
    Set<Scenario.Feature> services = EnumSet.copyOf(run.features());
    services.remove(Scenario.Feature.TRANSACTIONS);
    services.add(Scenario.Feature.REDIS);
    WorkloadPlan plan = run.workload();
    return new Scenario(
        run.seed(),
        run.store(),
        run.cluster(),
        run.links(),
        workload(plan.keys(), 3 * plan.thinkMillis()),
        run.faults(),
        run.faultsEndMillis(),
        services);
  }

  /** Returns the scenario with Redis clients, of which some flush a database. */
  public static Scenario ofFlushes(Scenario run) {
    return ofRedis(run).withWorkload(workload(4, 400)).with(Scenario.Feature.REDIS_FLUSHES);
  }

  /** Returns the scenario with Redis clients that mostly send one mix of commands. */
  public static Scenario ofMix(Scenario.Feature mix, Scenario run) {
    return ofRedis(run).withWorkload(workload(4, 400)).with(mix);
  }

  /** Some messages are slow, so that writes arrive after they have timed out. */
  public static Scenario slowMessages(long seed) {
    return busy(seed)
        .withLinks(new LinkConditions(200_000, 1_000_000, 0, 0, 0, 150_000, 25_000_000, false));
  }

  /** Groups have three distant replicas, so that reads often meet uncommitted entries. */
  public static Scenario slowCommits(long seed) {
    return scenario(cluster(3, 3, 0, "1", "123", "123"), seed, 4, 4, List.of(), 4_000)
        .withLinks(new LinkConditions(200_000, 3_000_000, 0, 0, 0, 0, 0, false));
  }

  /** One group's clock is an hour ahead for a moment, and the group's time stays ahead. */
  public static Scenario wrongClock(long seed) {
    Fault jump = fault(Kind.CLOCK_SKEW).group(2).amount(3_600_000).lasting(200).at(600);
    return scenario(seed, 4, 4, List.of(jump), 2_000);
  }

  /** Cuts are taken while the steps of flushes are delayed. */
  public static Scenario cutsOfFlushes(long seed) {
    Scenario run = cuts(seed, /* faultMillis= */ 9_000);
    List<Fault> faults = new ArrayList<>(run.faults());
    faults.removeIf(fault -> fault.kind() == Kind.COORDINATOR_DIES);
    faults.add(fault(Kind.TXN_TROUBLE).amount(35).lasting(9_000).at(START));
    faults.add(fault(Kind.HASTY_RESOLVERS).amount(400).lasting(9_000).at(START));
    return ofFlushes(run.withFaults(faults));
  }

  /** Returns the scenario with expiring hash fields, and with one group's clock ahead. */
  public static Scenario ofExpiringFields(Scenario run) {
    List<Fault> faults = new ArrayList<>(run.faults());
    faults.add(
        fault(Kind.CLOCK_SKEW)
            .group(1 + (int) (run.seed() & 1))
            .amount(120)
            .lasting(run.faultsEndMillis())
            .at(500));
    return ofRedis(run)
        .withWorkload(workload(4, 400))
        .withFaults(faults)
        .with(Scenario.Feature.FIELD_EXPIRY);
  }

  /** Bursts of Redis writes share transactions, while steps come late and a node restarts. */
  public static Scenario sharedCommits(long seed) {
    List<Fault> faults =
        List.of(
            fault(Kind.TXN_TROUBLE).amount(3).lasting(9_000).at(START),
            // Abandoned locks would otherwise stop their clients for most of the run.
            fault(Kind.HASTY_RESOLVERS).amount(40).lasting(9_000).at(START),
            fault(Kind.KILL).node(2).lasting(50).at(2_200));
    return ofRedis(scenario(seed, 4, 100, faults, 2_500)).with(Scenario.Feature.REDIS_BURSTS);
  }

  private static WorkloadPlan workload(int keys, int thinkMillis) {
    return new WorkloadPlan(3, 400, keys, thinkMillis, 40, 20, 60, 0, 20, 8);
  }

  private static Scenario scenario(
      long seed, int keys, int thinkMillis, List<Fault> faults, int chaosMillis) {
    return scenario(CLUSTER, seed, keys, thinkMillis, faults, chaosMillis);
  }

  private static Scenario scenario(
      Topology cluster, long seed, int keys, int thinkMillis, List<Fault> faults, int chaosMillis) {
    return TxnScenarios.withClients(
        Scenario.Feature.TRANSACTIONS,
        new Scenario(
            seed,
            Scenario.Store.KV_AND_MVCC,
            ElasticScenarios.cluster(cluster, new SplittableRandom(~seed)),
            LinkConditions.RELIABLE,
            workload(keys, thinkMillis),
            faults,
            chaosMillis),
        true);
  }
}
