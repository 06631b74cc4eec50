package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;

import dev.flotilla.simulation.Scenario.Feature;
import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.faults.TxnStep;
import dev.flotilla.simulation.workload.WorkloadPlan;
import java.util.ArrayList;
import java.util.List;

/** Short scenarios in which Redis commands on only a few records run as large transactions. */
public final class LargeRuns {
  private static final int START = 1_000;

  /** Few and slow, because a balancer runs one large job at a time. */
  private static final WorkloadPlan CLIENTS = new WorkloadPlan(1, 400, 4, 30, 40, 20, 60, 0, 20, 8);

  /**
   * Nearly idle clients, so that most large jobs come from the observers, which write many slots.
   */
  private static final WorkloadPlan IDLE_CLIENTS =
      new WorkloadPlan(1, 400, 4, 1_000, 40, 20, 60, 0, 20, 8);

  private LargeRuns() {}

  /** Large and ordinary transactions compete for few keys, which both balancers cache. */
  public static Scenario busy(long seed) {
    return of(ContendedRuns.busy(seed), List.of());
  }

  /** Large jobs must finish while other clients write their keys. */
  public static Scenario hotKeys(long seed) {
    return busy(seed).with(Feature.HOT_KEYS);
  }

  /**
   * Large values and messages, in ordinary batches for odd seeds and in large jobs for the others.
   */
  public static Scenario values(long seed) {
    Scenario run = seed % 2 == 0 ? busy(seed) : ContendedRuns.ofRedis(ContendedRuns.busy(seed));
    return run.with(Feature.LARGE_VALUES).with(Feature.REDIS_SUBSCRIBERS);
  }

  /** Patches of strings, in ordinary batches for odd seeds and in large jobs for the others. */
  public static Scenario patches(long seed) {
    Scenario run = seed % 2 == 0 ? busy(seed) : ContendedRuns.ofRedis(ContendedRuns.busy(seed));
    return run.with(Feature.PAGED_STRINGS);
  }

  /** Steps come late and twice, resolvers abort live attempts, and the disks fill up. */
  public static Scenario lateSteps(long seed) {
    return of(
        ContendedRuns.lateSteps(seed),
        List.of(
            fault(Kind.TXN_TROUBLE).amount(1).lasting(9_000).at(600),
            fault(Kind.HASTY_RESOLVERS).amount(5).lasting(9_000).at(600),
            fault(Kind.COORDINATOR_DIES).amount(TxnStep.LARGE_COMMIT.encode(true)).at(900),
            fault(Kind.COORDINATOR_DIES).amount(TxnStep.LARGE_COMMIT.encode(true)).at(2_000),
            fault(Kind.DISKS_IN_RESERVE).lasting(9_000).at(3_600)));
  }

  /**
   * Few jobs with slow reads, so that keys often reach their expiry between Lock and Prepare. A
   * primary lock without intents remains after the load ends.
   */
  public static Scenario quiet(long seed) {
    return of(
            ContendedRuns.lateSteps(seed),
            List.of(
                fault(Kind.TXN_TROUBLE).amount(1).lasting(9_000).at(600),
                fault(Kind.HASTY_RESOLVERS).amount(40).lasting(9_000).at(600),
                fault(Kind.COORDINATOR_DIES).amount(TxnStep.LARGE_COMMIT.encode(true)).at(START),
                fault(Kind.COORDINATOR_DIES).amount(TxnStep.LEASE.encode(true)).at(3_500)))
        .withWorkload(IDLE_CLIENTS);
  }

  /** A balancer dies at each step. */
  public static Scenario deaths(long seed) {
    List<Fault> faults = new ArrayList<>();
    for (TxnStep step : TxnStep.LARGE) {
      faults.add(
          fault(Kind.COORDINATOR_DIES)
              .amount(step.encode(seed % 2 == 0))
              .at(START + 300 * faults.size()));
    }
    return of(ContendedRuns.lateSteps(seed), faults);
  }

  /** Slots move with their intents and staged pages. */
  public static Scenario moves(long seed) {
    Scenario run = ContendedRuns.movesOfLocks(seed);
    return of(run, run.faults());
  }

  /** Cuts are taken while dead balancers have left intents, before and after their Commits. */
  public static Scenario cuts(long seed) {
    List<Fault> faults = new ArrayList<>();
    for (int atMillis = START; atMillis < 2_000; atMillis += 200) {
      faults.add(
          fault(Kind.COORDINATOR_DIES)
              .amount(TxnStep.LARGE_COMMIT.encode(faults.size() % 2 == 0))
              .at(atMillis));
    }
    return of(ContendedRuns.cuts(seed), faults)
        .withWorkload(seed % 2 == 0 ? IDLE_CLIENTS : CLIENTS);
  }

  private static Scenario of(Scenario run, List<Fault> faults) {
    return ContendedRuns.ofRedis(run)
        .withFaults(faults)
        .withWorkload(CLIENTS)
        .with(Feature.LARGE_TRANSACTIONS);
  }
}
