package dev.flotilla.simulation.faults;

import dev.flotilla.simulation.control.Operator;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Objects;
import java.util.function.IntConsumer;

/**
 * Injects the simulated faults that exercise failure detection and the automatic placement of
 * replicas and leaders. Both run in the driver, the control loop on the metadata group's leader. A
 * site is a data center, a cut is a network partition, and a fault's amount is its kind-specific
 * parameter.
 *
 * @param world the simulated time, network and hosts (the nodes' machines); its coverage marks
 *     count the situations that a run reaches
 * @param nemesis schedules the run's faults, and ends each after its duration
 */
record PlacementFaults(World world, Operator operator, Nemesis nemesis) {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final int STUTTER_PERIOD_MILLIS = 200;

  /**
   * How long the simulated operator waits between announcing a node's maintenance and stopping it,
   * so that the cluster can record the announcement.
   */
  private static final int MAINTENANCE_DELAY_MILLIS = 300;

  void inject(Fault fault, Host host) {
    switch (fault.kind()) {
      case DEATH -> destroyIfTolerable(fault, List.of(host), CoverageMark.NODE_GONE);
      case ZONE_DEATH -> destroyIfTolerable(fault, hostsInZoneOf(host), CoverageMark.ZONE_GONE);
      case JOIN ->
          world.hosts().stream()
              .filter(each -> each.startCount() == 0)
              .findFirst()
              .ifPresent(each -> {
                world.coverage().hit(CoverageMark.NODE_JOINED);
                each.join();
              });
      case STUTTER -> {
        long nanos = STUTTER_PERIOD_MILLIS * NANOS_PER_MILLI * 3 / 4;
        for (int at = 0; at < fault.forMillis(); at += STUTTER_PERIOD_MILLIS) {
          world.afterMillis(at, nemesis.unlessStopped(() -> host.pause(nanos)));
        }
      }
      case PACKET_LOSS ->
          applyDuring(fault, percent -> world.network().setPacketLoss(host.id(), percent));
      case NO_BALANCER -> {
        for (Balancer balancer : world.balancers()) {
          nemesis.cutLinkDuring(fault, balancer.id(), host.id());
          nemesis.cutLinkDuring(fault, host.id(), balancer.id());
        }
      }
      case ALL_DISKS_SLOW ->
          applyDuring(
              fault,
              millis ->
                  world
                      .hosts()
                      .forEach(each -> each.diskFaults().setSyncNanos(millis * NANOS_PER_MILLI)));
      case LATE_REPORTS ->
          applyDuring(
              fault, millis -> host.healthFaults().setReportDelayNanos(millis * NANOS_PER_MILLI));
      case CROWDED_DISK -> applyDuring(fault, host::setUsedDiskPercent);
      case STALLED_DRIVER ->
          Objects.requireNonNullElse(world.leader(Topology.METADATA_GROUP), host)
              .healthFaults()
              .stallDriver(fault.forMillis() * NANOS_PER_MILLI);
      case MAINTENANCE -> startMaintenance(fault, host);
      case PLACEMENT_PAUSED -> overrideSetting(fault, "paused", "true");
      case REPLICA_LIMIT -> overrideSetting(fault, "max-replicas", String.valueOf(fault.amount()));
      // Make even a tiny difference in data size between groups trigger rebalancing.
      case BALANCE_BYTES -> overrideSetting(fault, "min-uneven-bytes", "1");
      case LONG_COOLDOWN -> overrideSetting(fault, "cooldown", "10m");
      case SITE_CUT, SITE_LINK_CUT, SITE_SLOW, SITE_DEATH ->
          new SiteFaults(world, operator, nemesis).inject(fault, world.topology().site(host.id()));
      default -> throw new IllegalArgumentException(fault + " needs no planner");
    }
  }

  /** Passes the fault's amount to the setter immediately, and 0 when the fault ends. */
  private void applyDuring(Fault fault, IntConsumer setter) {
    setter.accept(fault.amount());
    nemesis.afterDuration(fault, () -> setter.accept(0));
  }

  private void overrideSetting(Fault fault, String key, String value) {
    operator.setPlacementSetting(key, value);
    nemesis.afterDuration(fault, () -> operator.resetPlacementSetting(key));
  }

  /** Puts the node into maintenance mode. With an amount of 1, the node is also killed. */
  private void startMaintenance(Fault fault, Host host) {
    operator.pauseNode(host.id());
    if (fault.amount() == 1 && fault.forMillis() > MAINTENANCE_DELAY_MILLIS) {
      world.afterMillis(MAINTENANCE_DELAY_MILLIS, nemesis.unlessStopped(host::kill));
    }
    nemesis.afterDuration(
        fault,
        () -> {
          host.start();
          operator.resumeNode(host.id());
        });
  }

  private List<Host> hostsInZoneOf(Host host) {
    Topology topology = world.topology();
    return world.hosts().stream()
        .filter(each -> topology.zone(each.id()).equals(topology.zone(host.id())))
        .toList();
  }

  private void destroyIfTolerable(Fault fault, List<Host> hosts, CoverageMark mark) {
    // A host is off if it has not joined yet or was destroyed. Unlike a killed host, a destroyed
    // one never restarts.
    List<Host> victims = hosts.stream().filter(host -> !host.isOff()).toList();
    if (!victims.isEmpty() && canTolerateLossOf(victims)) {
      world.coverage().hit(mark);
      victims.forEach(Host::destroy);
    } else {
      victims.forEach(Host::kill);
      nemesis.afterDuration(fault, () -> victims.forEach(Host::start));
    }
  }

  /**
   * Returns whether the cluster can repair itself after losing the hosts: each group must keep a
   * majority, at most a third of the nodes may be lost, and three must remain. Each group must also
   * have a leader. A group without one may still await its first election, which in Flotilla needs
   * the votes of all initial members. A damaged host has lost data and not yet rejoined its groups.
   */
  private boolean canTolerateLossOf(List<Host> victims) {
    // A node that the operator has begun to remove (drain) does not count.
    long nodes =
        world.hosts().stream().filter(host -> host.startCount() > 0).count()
            - (operator.hasDrained() ? 1 : 0);
    long lost = victims.size() + world.hosts().stream().filter(Host::isDestroyed).count();
    return 3 * lost <= nodes
        && nodes - lost >= 3
        && world.groups().stream()
            .allMatch(group ->
                world.leader(group) != null
                    && world.hostsOf(group).stream()
                            .map(world::host)
                            .filter(host ->
                                host.isDestroyed() || host.isDamaged() || victims.contains(host))
                            .count()
                        <= 1);
  }
}
