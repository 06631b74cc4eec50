package dev.flotilla.simulation;

import dev.flotilla.simulation.Scenarios.Profile;
import dev.flotilla.simulation.faults.Fault;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates simulation scenarios that test the balancers' read caches, by adding two caching
 * balancers to the scenarios of other profiles (scenario families).
 */
final class CacheScenarios {
  /**
   * The profiles that get caches: random subsets of the faults ({@code SWARM}, with double weight),
   * slot migrations ({@code ELASTIC}), transactions and Redis commands.
   */
  private static final List<Profile> BASE_PROFILES =
      List.of(Profile.SWARM, Profile.SWARM, Profile.ELASTIC, Profile.TRANSACTIONS, Profile.REDIS);

  private static final int MAX_PAUSE_MILLIS = 400;
  private static final int MAX_MILLIS_BETWEEN_PAUSES = 3_000;

  private CacheScenarios() {}

  static Scenario generate(long seed) {
    return withCaches(
        Scenarios.generate(seed, BASE_PROFILES.get(Math.floorMod(seed, BASE_PROFILES.size()))));
  }

  /**
   * Returns the scenario with read caches enabled, and with faults that occasionally suspend a
   * balancer.
   */
  static Scenario withCaches(Scenario base) {
    SplittableRandom random = new SplittableRandom(base.seed() * 37 + 11);
    List<Fault> faults = new ArrayList<>(base.faults());
    for (int at = Scenarios.FIRST_FAULT_MILLIS + random.nextInt(MAX_PAUSE_MILLIS);
        at < base.faultsEndMillis();
        at += MAX_PAUSE_MILLIS + random.nextInt(MAX_MILLIS_BETWEEN_PAUSES)) {
      int millis = 20 + random.nextInt(MAX_PAUSE_MILLIS);
      // The last three arguments are the fault's node, its group, and the balancer to suspend.
      faults.add(new Fault(Fault.Kind.BALANCER_PAUSE, at, millis, 0, 1, random.nextInt(2)));
    }
    faults.sort(Comparator.comparingInt(Fault::atMillis));
    // Add the two balancers and their clients. The reserve is the free disk space below which a
    // node rejects writes.
    return TxnScenarios.withClients(
        Scenario.Feature.CACHES, base.withFaults(faults), /* largeReserve= */ false);
  }
}
