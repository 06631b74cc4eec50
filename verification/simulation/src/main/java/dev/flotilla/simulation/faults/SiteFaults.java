package dev.flotilla.simulation.faults;

import dev.flotilla.simulation.control.Operator;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * Injects the simulated faults that partition, slow down or destroy a whole site (data center). A
 * cut link delivers no messages. A fault's {@code amount} is the other site for {@code
 * SITE_LINK_CUT}, and the added round-trip time in milliseconds for {@code SITE_SLOW}.
 *
 * @param world the simulated hosts and network, whose coverage marks count the situations that a
 *     run reaches
 * @param operator the simulated administrator, who reconfigures the cluster
 * @param nemesis the general fault injector, which undoes a fault after its duration
 */
record SiteFaults(World world, Operator operator, Nemesis nemesis) {
  void inject(Fault fault, int site) {
    switch (fault.kind()) {
      case SITE_CUT -> isolate(fault, site);
      case SITE_LINK_CUT -> {
        world.coverage().hitIf(site != fault.amount(), CoverageMark.LINK_BETWEEN_SITES_CUT);
        cutLinks(fault, site, other -> other == fault.amount());
      }
      case SITE_SLOW -> {
        world.coverage().hit(CoverageMark.SITE_SLOWED);
        world.network().interSiteLinks().setSlowdown(site, fault.amount());
        nemesis.afterDuration(fault, () -> world.network().interSiteLinks().setSlowdown(site, 0));
      }
      case SITE_DEATH -> destroy(fault, site);
      default -> throw new IllegalArgumentException(fault + " is no fault of a site");
    }
  }

  private void isolate(Fault fault, int site) {
    world.coverage().hit(CoverageMark.SITE_CUT_OFF);
    cutLinks(fault, site, _ -> true);
  }

  private void cutLinks(Fault fault, int site, IntPredicate otherSites) {
    Topology topology = world.topology();
    for (int inside : world.endpoints()) {
      for (int outside : world.endpoints()) {
        int other = topology.site(outside);
        if (topology.site(inside) == site && other != site && otherSites.test(other)) {
          nemesis.cutLinkDuring(fault, inside, outside);
          nemesis.cutLinkDuring(fault, outside, inside);
        }
      }
    }
  }

  /**
   * Permanently replaces the site's machines by spares, skipping those that are off (not yet
   * joined, or already destroyed). Only isolates the site if the cluster could not recover, or the
   * simulated operator is not settled (still has a change in progress).
   */
  private void destroy(Fault fault, int site) {
    List<Host> machines =
        world.hosts().stream().filter(host -> world.topology().site(host.id()) == site).toList();
    List<Host> victims = machines.stream().filter(host -> !host.isOff()).toList();
    List<Host> spares = machines.stream().filter(host -> host.startCount() == 0).toList();
    if (spares.size() < victims.size() || !operator.isSettled() || !hasMajoritiesOutside(site)) {
      isolate(fault, site);
      return;
    }
    world.coverage().hit(CoverageMark.SITE_DESTROYED);
    victims.forEach(Host::destroy);
    // The spares join even after all faults have ended, because the groups would otherwise stay
    // under-replicated.
    world.afterMillis(
        fault.forMillis(), () -> spares.subList(0, victims.size()).forEach(Host::join));
  }

  /**
   * Returns whether every group has a majority of its voters outside the site. The initial
   * placement may not satisfy this until automatic placement has corrected it.
   */
  private boolean hasMajoritiesOutside(int site) {
    return world.groups().stream()
        .map(world::leaderStatus)
        .allMatch(leader ->
            leader != null
                && isMinority(site, leader.membership().voters())
                && (leader.membership().outgoingVoters().isEmpty()
                    || isMinority(site, leader.membership().outgoingVoters())));
  }

  private boolean isMinority(int site, Set<Integer> voters) {
    return 2 * voters.stream().filter(node -> world.topology().site(node) == site).count()
        < voters.size();
  }
}
