package dev.flotilla.simulation.faults;

import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.env.StorageError;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Injects a simulation run's faults and ends each after its duration, like Jepsen's nemesis. A
 * fault's amount is a parameter whose meaning depends on its kind; see {@link Fault.Kind}.
 */
public final class Nemesis {
  private static final long NANOS_PER_MILLI = 1_000_000L;

  /**
   * The maximum timeout of a leadership transfer. A run ends by checking that Raft terms no longer
   * change, so transfers must finish before then.
   */
  private static final int MAX_TRANSFER_MILLIS = 800;

  private final World world;
  private final LinkConditions normalLinks;
  private final Consumer<Balancer> burst;
  private final @Nullable ControlFaults control;
  private boolean stopped;
  private long injectedCount;

  /**
   * Creates the injector.
   *
   * @param normalLinks the link conditions without faults
   * @param burst sends many writes through a balancer
   * @param control the injector of control-plane faults, or null if the cluster has no control
   *     plane
   */
  public Nemesis(
      World world,
      LinkConditions normalLinks,
      Consumer<Balancer> burst,
      @Nullable ControlFaults control) {
    this.control = control;
    this.world = world;
    this.normalLinks = normalLinks;
    this.burst = burst;
  }

  public void schedule(List<Fault> faults) {
    for (Fault fault : faults) {
      world.timeline().at(fault.atMillis() * NANOS_PER_MILLI, unlessStopped(() -> inject(fault)));
    }
  }

  /** Ends all faults and injects no more. */
  public void healAll() {
    stopped = true;
    if (control != null) {
      control.heal();
    }
    world.balancers().stream()
        .filter(balancer -> !balancer.hasCorrectSlotTable())
        .forEach(Balancer::restart);
    world.network().healPermanently();
    world.hosts().forEach(Host::heal);
    world.trace().message(0, "healed");
  }

  public long injectedCount() {
    return injectedCount;
  }

  void inject(Fault fault) {
    injectedCount++;
    world.trace().event(0, fault.kind().name(), fault.forMillis(), fault.node(), fault.amount());
    Host host = victim(fault);
    switch (fault.kind()) {
      case POWER_LOSS_OF_ALL -> {
        world.hosts().forEach(each -> each.losePower(/* silently= */ false));
        afterDuration(fault, () -> world.hosts().forEach(Host::start));
      }
      case PARTITION -> partition(fault, 0);
      case LINK_TROUBLE -> {
        world.network().setConditions(faultyLinks(fault.amount()));
        afterDuration(fault, () -> world.network().setConditions(normalLinks));
      }
      // Asks the group's leader to add, remove or replace a member.
      case MEMBERS -> new MemberChanges(world).requestChange(fault);
      case BALANCER_RESTART -> {
        List<Balancer> balancers = world.balancers();
        Balancer balancer = balancers.get(fault.node() % balancers.size());
        if (fault.amount() == 1) {
          balancer.restartWithWrongSlotTable();
          afterDuration(fault, balancer::restart);
        } else {
          balancer.restart();
        }
      }
      case BALANCER_PAUSE ->
          world
              .balancers()
              .get(fault.amount() % world.balancers().size())
              .process()
              .suspend(fault.forMillis() * NANOS_PER_MILLI);
      case KILL -> {
        host.kill();
        afterDuration(fault, host::start);
      }
      case POWER_LOSS -> {
        // With an amount of 1, peers are not notified that the connections have closed.
        host.losePower(fault.amount() == 1);
        afterDuration(fault, host::start);
      }
      // The power fails in the middle of the node's work, after a number of disk modifications.
      case POWER_CUT_INSIDE -> host.diskFaults().cutPowerAfter(fault.amount());
      case PAUSE -> host.pause(fault.forMillis() * NANOS_PER_MILLI);
      case ISOLATE -> isolate(fault, host, /* inbound= */ true, /* outbound= */ true);
      case STRAND -> isolateWithBalancer(fault, host);
      case ONE_WAY -> isolate(fault, host, fault.amount() == 0, fault.amount() != 0);
      case BRIDGE -> partition(fault, host.id());
      case FLAPPING -> flap(fault, host);
      case CONNECTION_BREAK ->
          world.hosts().stream()
              .filter(other -> other != host)
              .forEach(other -> world.breakConnection(host.id(), other.id()));
      case SLOW_DISK -> {
        host.diskFaults().setSyncNanos(fault.amount() * NANOS_PER_MILLI);
        afterDuration(fault, () -> host.diskFaults().setSyncNanos(0));
      }
      case SYNC_FAILURE -> host.diskFaults().failSyncAfter(fault.amount());
      case READ_FAILURE -> host.diskFaults().failReadAfter(fault.amount());
      case ENGINE_ERROR -> {
        host.diskFaults().setEngineError(StorageError.values()[fault.amount()]);
        afterDuration(fault, () -> host.diskFaults().setEngineError(null));
      }
      case DISK_FULL -> {
        host.setFreeBytes(fault.amount() * 1024L);
        afterDuration(fault, () -> host.setFreeBytes(-1));
      }
      case WIPE -> damage(fault, host, host::wipe);
      // The amount and an arbitrary constant seed the random choice of the bit.
      case BIT_ROT ->
          damage(fault, host, () -> host.flipBit(world.random().longAt(fault.amount(), 3)));
      case WALL_JUMP -> host.clock().shiftWallClock(fault.amount() * 1_000L);
      case TRANSFER -> transfer(fault, host);
      default -> Objects.requireNonNull(control).inject(fault, host, this);
    }
  }

  /**
   * Corrupts or wipes the host's disk, but only if no other replica of its groups is damaged.
   * Flotilla guarantees recovery from only one damaged replica per group.
   */
  private void damage(Fault fault, Host host, Runnable damage) {
    boolean othersAreIntact =
        host.groups().stream()
            .flatMap(group -> world.hostsOf(group).stream())
            .noneMatch(node -> node != host.id() && world.host(node).isDamaged());
    if (othersAreIntact && host.groups().stream().allMatch(this::isSettled)) {
      damage.run();
      afterDuration(fault, host::start);
    }
  }

  /**
   * Returns whether the group has no membership change in progress, and all its members know the
   * current membership. Each must also have its recorded incarnation (a replica's random id, which
   * changes when it loses its data).
   */
  private boolean isSettled(int group) {
    CoreStatus leader = world.leaderStatus(group);
    if (leader == null || !leader.membershipSettled()) {
      return false;
    }
    Membership membership = leader.membership();
    return membership.learners().isEmpty()
        && membership.voters().stream()
            .allMatch(node -> {
              CoreStatus member = world.host(node).status(group);
              return member != null
                  && membership.incarnationOf(node) == member.incarnation()
                  && member.membership().equals(membership);
            });
  }

  /** Returns the fault's node or, if the node is 0, the current leader of the fault's group. */
  private Host victim(Fault fault) {
    if (fault.node() != 0) {
      return world.host(fault.node());
    }
    Host leader = world.leader(fault.group());
    return leader != null
        ? leader
        : world.host(world.hostsOf(fault.group()).stream().findFirst().orElse(1));
  }

  void afterDuration(Fault fault, Runnable undo) {
    world.afterMillis(fault.forMillis(), unlessStopped(undo));
  }

  Runnable unlessStopped(Runnable action) {
    return () -> {
      if (!stopped) {
        action.run();
      }
    };
  }

  void cutLinkDuring(Fault fault, int from, int to) {
    world.network().cutLink(from, to);
    afterDuration(fault, () -> world.network().restoreLink(from, to));
  }

  /**
   * Splits the network in two. Bit i of the fault's amount selects the side of the i-th endpoint.
   *
   * @param bridge the node that still reaches both sides, or 0 for none
   */
  private void partition(Fault fault, int bridge) {
    List<Integer> endpoints = world.endpoints();
    for (int i = 0; i < endpoints.size(); i++) {
      for (int j = 0; j < endpoints.size(); j++) {
        boolean apart = (fault.amount() >> i & 1) != (fault.amount() >> j & 1);
        if (apart && endpoints.get(i) != bridge && endpoints.get(j) != bridge) {
          cutLinkDuring(fault, endpoints.get(i), endpoints.get(j));
        }
      }
    }
  }

  /**
   * Strands the host together with one balancer, which sends a burst of writes, on one side of a
   * partition.
   */
  private void isolateWithBalancer(Fault fault, Host host) {
    Balancer companion = world.balancers().get(fault.amount() % world.balancers().size());
    burst.accept(companion);
    for (int other : world.endpoints()) {
      if (other != host.id() && other != companion.id()) {
        for (int end : List.of(host.id(), companion.id())) {
          cutLinkDuring(fault, end, other);
          cutLinkDuring(fault, other, end);
        }
      }
    }
  }

  private void isolate(Fault fault, Host host, boolean inbound, boolean outbound) {
    for (int other : world.endpoints()) {
      if (other != host.id()) {
        if (inbound) {
          cutLinkDuring(fault, other, host.id());
        }
        if (outbound) {
          cutLinkDuring(fault, host.id(), other);
        }
      }
    }
  }

  private void flap(Fault fault, Host host) {
    int period = Math.max(1, fault.amount());
    Fault once = new Fault(Fault.Kind.ISOLATE, fault.atMillis(), period, host.id(), 0, 0);
    for (int at = 0; at < fault.forMillis(); at += 2 * period) {
      world.afterMillis(
          at, unlessStopped(() -> isolate(once, host, /* inbound= */ true, /* outbound= */ true)));
    }
  }

  /**
   * Returns unordered links on which the jitter, the rates per million of lost, duplicated,
   * replayed and slow messages, and the extra delay all grow with the severity.
   */
  private static LinkConditions faultyLinks(int severity) {
    return new LinkConditions(
        100_000,
        200_000L * severity,
        3_000 * severity,
        2_000 * severity,
        500 * severity,
        3_000 * severity,
        20_000_000L * severity,
        /* ordered= */ false);
  }

  private void transfer(Fault fault, Host host) {
    if (host.isUp()) {
      host.runtime()
          .transferLeadership(
              TransferLeadershipRequest.newBuilder()
                  .setGroup(fault.group())
                  .setTarget(fault.amount())
                  .setTimeoutMillis(Math.clamp(fault.forMillis(), 1, MAX_TRANSFER_MILLIS))
                  .build());
    }
  }
}
