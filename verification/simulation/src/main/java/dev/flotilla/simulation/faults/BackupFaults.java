package dev.flotilla.simulation.faults;

import dev.flotilla.simulation.backup.SimulatedBackups;
import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.control.StepInterceptor;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.World;
import java.time.Duration;
import java.util.SortedSet;

/**
 * Injects the faults that test backups. The faults affect the nodes, the agent (the backup process)
 * and its target (the storage location). The {@link StepInterceptor} delays a chosen step of a move
 * (slot migration).
 */
record BackupFaults(World world, StepInterceptor stepInterceptor, SimulatedBackups backups) {
  private static final long HOUR_MILLIS = 3_600_000L;

  /**
   * How long a slot migration is delayed so that the agent can take a consistent cut (one log
   * position per group). A migration blocks requests while it hands its slots over, and aborts if
   * that takes too long. This delay is below that timeout.
   */
  private static final long STEP_DELAY_NANOS = 180_000_000L;

  void inject(Fault fault, Host host, Nemesis nemesis) {
    switch (fault.kind()) {
      case CLOCKS_AHEAD -> {
        SortedSet<Integer> nodes = world.hostsOf(fault.group());
        nodes.stream()
            .limit(nodes.size() / 2 + 1)
            .forEach(
                node -> advanceToOffset(world.host(node).clock(), fault.amount() * HOUR_MILLIS));
      }
      case CUT_AT_STEP ->
          stepInterceptor.delayNext(
              MoveStep.values()[fault.amount()], STEP_DELAY_NANOS, backups::requestCut);
      case TARGET_DOWN -> {
        backups.target().setDown(true);
        nemesis.afterDuration(fault, () -> backups.target().setDown(false));
      }
      case AGENT_CLOCK_WRONG -> {
        backups.clock().setOffset(Duration.ofDays(fault.amount()));
        nemesis.afterDuration(fault, () -> backups.clock().setOffset(Duration.ZERO));
      }
      case BACKUPS_DAMAGED -> {
        backups.target().damageNewBackups();
        nemesis.afterDuration(fault, backups.target()::repair);
      }
      // The amount counts the agent's further writes to the target; 0 disables the fault.
      case AGENT_KILLED -> backups.target().killAgentAfter(fault.amount());
      // Kill all nodes but one of the group that acknowledges the next write. recovery() checks
      // that the group can be rebuilt from the surviving replica.
      case MAJORITY_LOST ->
          backups
              .recovery()
              .atNextWrite(lost ->
                  nemesis
                      .unlessStopped(() -> {
                        lost.forEach(Host::kill);
                        nemesis.afterDuration(fault, () -> lost.forEach(Host::start));
                      })
                      .run());
      case LEADER_DESERTED -> disconnectFollowers(fault, host.id(), nemesis);
      default -> throw new IllegalArgumentException(fault + " needs no backups");
    }
  }

  private static void advanceToOffset(HostClock clock, long offsetMillis) {
    clock.shiftWallClock(Math.max(0, offsetMillis - clock.wallOffsetMillis()));
  }

  /**
   * Disconnects a leader from its followers only, so that other processes still reach the old
   * leader.
   */
  private void disconnectFollowers(Fault fault, int leader, Nemesis nemesis) {
    for (int follower : world.hostsOf(fault.group())) {
      if (follower != leader) {
        world.breakConnection(leader, follower);
        nemesis.cutLinkDuring(fault, follower, leader);
        // A cut link would also drop the follower's notification of the broken connection, so cut
        // this direction only after that has arrived.
        world
            .timeline()
            .after(
                World.DISCONNECT_DETECTION_NANOS + 1,
                nemesis.unlessStopped(() -> nemesis.cutLinkDuring(fault, leader, follower)));
      }
    }
  }

  /**
   * Ends the faults, and advances all node clocks to the latest one, because slots migrate only
   * between groups whose clocks agree. Setting the fast nodes back would not achieve that: a
   * group's clock follows its nodes' clocks, but never goes back. Offsets of a day or more are
   * ignored, because such a jump would expire the records that deduplicate clients' retries.
   */
  void heal() {
    backups.target().setDown(false);
    backups.target().killAgentAfter(0);
    backups.target().repair();
    backups.clock().setOffset(Duration.ZERO);
    long maxOffset =
        world.hosts().stream()
            .mapToLong(host -> host.clock().wallOffsetMillis())
            .filter(offset -> offset < 24 * HOUR_MILLIS)
            .max()
            .orElse(0);
    world.hosts().forEach(host -> advanceToOffset(host.clock(), maxOffset));
  }
}
