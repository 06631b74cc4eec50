package dev.flotilla.simulation;

import static dev.flotilla.simulation.FaultBuilder.fault;

import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.world.Topology;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Scenarios with sites that are 150 ms apart, each of which exercises one multi-site rule. Nodes
 * are assigned to sites round-robin.
 */
public final class SiteRuns {
  private SiteRuns() {}

  /** The third site is away for longer than {@code dead-after}, and a group is added meanwhile. */
  public static Scenario lastSiteAway(long seed) {
    return run(
        seed,
        3,
        6,
        List.of("123", "456"),
        fault(Kind.SITE_CUT).node(3).lasting(9_000).at(6_000),
        fault(Kind.ADD_EMPTY_GROUP).at(9_000));
  }

  /** The first site has half of the nodes. It is cut off while cooldowns hold, and comes back. */
  public static Scenario firstSiteAway(long seed) {
    return run(
        seed,
        3,
        4,
        List.of("123", "234", "123", "234"),
        fault(Kind.LONG_COOLDOWN).lasting(16_000).at(5_000),
        fault(Kind.SITE_CUT).node(1).lasting(12_000).at(7_000));
  }

  /** The first site is destroyed while slots move and transactions run, and is built again. */
  public static Scenario firstSiteDestroyed(long seed) {
    return run(
            seed,
            3,
            3,
            List.of("123", "123", "123"),
            fault(Kind.REMOVE_GROUP).at(5_000),
            fault(Kind.SITE_DEATH).node(1).lasting(4_000).at(10_000))
        .with(Scenario.Feature.TRANSACTIONS);
  }

  /** The only node of the first site is paused. */
  public static Scenario firstSitePaused(long seed) {
    return run(
        seed,
        3,
        3,
        List.of("123", "123", "123"),
        fault(Kind.MAINTENANCE).node(1).lasting(2_000).at(10_000));
  }

  /** g1 has three voters in the first of two sites, and one in the other. */
  public static Scenario threeAndOne(long seed) {
    return run(seed, 2, 6, List.of("2346", "1356", "1245"));
  }

  /** Of four sites, the second has no voter of g1. */
  public static Scenario secondSiteLeftOut(long seed) {
    return run(seed, 4, 4, List.of("123", "134", "124"));
  }

  /** Nothing fails while slots move. */
  public static Scenario onlyDistance(long seed) {
    return run(seed, 3, 3, List.of("123", "123", "123"), fault(Kind.REMOVE_GROUP).at(8_000));
  }

  /**
   * @param voters as for {@link ScriptedRuns#cluster}
   */
  private static Scenario run(
      long seed, int sites, int nodes, List<String> voters, Fault... faults) {
    Topology near = ScriptedRuns.cluster(nodes, nodes, sites, voters.toArray(String[]::new));
    int endMillis =
        Stream.of(faults).mapToInt(each -> each.atMillis() + each.forMillis()).max().orElse(0);
    return SiteScenarios.of(
        seed,
        SiteScenarios.multiSiteTopology(
            sites, nodes, near.groups(), new SplittableRandom(seed), true),
        List.of(faults),
        endMillis + 1_000);
  }
}
