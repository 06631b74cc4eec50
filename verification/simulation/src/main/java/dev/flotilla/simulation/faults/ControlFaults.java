package dev.flotilla.simulation.faults;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.simulation.backup.SimulatedBackups;
import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.control.Operator;
import dev.flotilla.simulation.control.SimulatedControlPlane;
import dev.flotilla.simulation.control.StepInterceptor;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Injects the simulated faults that need a control plane, on behalf of {@link Nemesis}, which
 * schedules all faults. Many of these faults are triggered at a particular step (request) of a move
 * (slot migration). A fault's amount is a parameter whose meaning depends on its kind. An action
 * wrapped in {@code unlessStopped} is skipped once the run has ended all its faults. Coverage marks
 * count the situations that the run has reached.
 */
public final class ControlFaults {
  /** Floods one of a move's slots with writes for the given number of milliseconds. */
  @FunctionalInterface
  public interface SlotSaturator {
    void start(Move move, int millis);
  }

  private final World world;
  private final SimulatedControlPlane controlPlane;
  private final SlotSaturator saturator;
  private final @Nullable BackupFaults backups;
  private final @Nullable TxnFaults transactions;

  /** The actions that undo the currently active clock skews. */
  private final List<Runnable> skewUndoActions = new ArrayList<>();

  /**
   * Creates the injector.
   *
   * @param backups the backup service, or null if the cluster is not backed up
   * @param transactions the injector of transaction faults, or null if no client sends transactions
   */
  public ControlFaults(
      World world,
      SimulatedControlPlane controlPlane,
      SlotSaturator saturator,
      @Nullable SimulatedBackups backups,
      @Nullable TxnFaults transactions) {
    this.transactions = transactions;
    this.backups =
        backups == null ? null : new BackupFaults(world, controlPlane.stepInterceptor(), backups);
    this.world = world;
    this.controlPlane = controlPlane;
    this.saturator = saturator;
  }

  void inject(Fault fault, Host host, Nemesis nemesis) {
    // The operator is the simulated administrator, who requests topology changes.
    Operator operator = controlPlane.operator();
    if (fault.kind().needsTransactions()) {
      Objects.requireNonNull(transactions).inject(fault, nemesis);
      return;
    }
    if (fault.kind().needsBackups()) {
      Objects.requireNonNull(backups).inject(fault, host, nemesis);
      return;
    }
    // The planner automatically places replicas and leaders.
    if (fault.kind().needsPlanner()) {
      new PlacementFaults(world, operator, nemesis).inject(fault, host);
      return;
    }
    StepInterceptor steps = controlPlane.stepInterceptor();
    switch (fault.kind()) {
      case ADD_GROUP -> operator.addGroup(fault.amount());
      case ADD_EMPTY_GROUP -> operator.addEmptyGroup();
      case REMOVE_GROUP -> operator.removeGroup(fault.amount());
      case WEIGH_GROUP -> operator.changeGroupWeight(fault.amount());
      case DRAIN_NODE -> {
        operator.drainNode(host.id());
        // Amount 1 means that the drain is cancelled when the fault ends.
        if (fault.amount() == 1) {
          nemesis.afterDuration(fault, operator::resumeNode);
        }
      }
      case KILL_AT_STEP, ISOLATE_AT_STEP, POWER_LOSS_AT_STEP, ANSWERS_LOST_AT_STEP -> {
        StepTarget target = StepTarget.decode(fault.amount());
        steps.atNext(
            target.step(),
            target.afterResponse(),
            move ->
                nemesis
                    .unlessStopped(() -> injectAtStep(fault, target, target.group(move), nemesis))
                    .run());
      }
      // Fill the disks of the move's destination group after it stores a page of records.
      case FULL_TARGET ->
          steps.atNext(
              MoveStep.IMPORT,
              /* afterResponse= */ true,
              move -> {
                world.coverage().hit(CoverageMark.TARGET_DISK_FULL);
                injectOnAllReplicas(Kind.DISK_FULL, fault, move.getTarget(), nemesis);
              });
      // Drop, delay or replay a percentage of the steps.
      case STEP_TROUBLE -> {
        steps.setFaultPercent(fault.amount());
        nemesis.afterDuration(fault, () -> steps.setFaultPercent(0));
      }
      // The driver is the control loop that normally runs only on the metadata group's leader.
      case SECOND_DRIVER -> {
        controlPlane.startExtraDriver(host.id());
        nemesis.afterDuration(fault, controlPlane::stopExtraDrivers);
      }
      case CLOCK_SKEW -> skewClocks(fault, nemesis);
      case SATURATED_SLOT ->
          steps.atNext(
              MoveStep.BEGIN,
              /* afterResponse= */ false,
              move -> saturator.start(move, fault.forMillis()));
      default -> throw new IllegalArgumentException(fault + " needs no control plane");
    }
  }

  private void injectAtStep(Fault fault, StepTarget target, int group, Nemesis nemesis) {
    switch (fault.kind()) {
      case POWER_LOSS_AT_STEP -> {
        // The trim step deletes the copy of the slots that is no longer needed.
        world.coverage().hitIf(target.step() == MoveStep.TRIM, CoverageMark.POWER_LOST_IN_TRIM);
        injectOnAllReplicas(Kind.POWER_LOSS, fault, group, nemesis);
      }
      case ANSWERS_LOST_AT_STEP ->
          world
              .balancers()
              .forEach(balancer ->
                  world
                      .hostsOf(group)
                      .forEach(node -> nemesis.cutLinkDuring(fault, node, balancer.id())));
      default -> {
        world
            .coverage()
            .hit(
                switch (target.side()) {
                  case SOURCE -> CoverageMark.SOURCE_LEADER_HIT_AT_STEP;
                  case TARGET -> CoverageMark.TARGET_LEADER_HIT_AT_STEP;
                  case META -> CoverageMark.META_LEADER_HIT_AT_STEP;
                });
        Kind kind = fault.kind() == Kind.KILL_AT_STEP ? Kind.KILL : Kind.ISOLATE;
        // Node 0 stands for the group's current leader.
        nemesis.inject(new Fault(kind, fault.atMillis(), fault.forMillis(), 0, group, 0));
      }
    }
  }

  private void injectOnAllReplicas(Kind kind, Fault cause, int group, Nemesis nemesis) {
    for (int node : List.copyOf(world.hostsOf(group))) {
      nemesis
          .unlessStopped(() ->
              nemesis.inject(new Fault(kind, cause.atMillis(), cause.forMillis(), node, group, 0)))
          .run();
    }
  }

  /**
   * Skews the wall clocks of a majority of the group's nodes. The time by which a group expires
   * keys follows a quorum of its nodes' clocks, so groups on other nodes are not affected.
   */
  private void skewClocks(Fault fault, Nemesis nemesis) {
    List<Integer> hosts = List.copyOf(world.hostsOf(fault.group()));
    List<HostClock> clocks =
        hosts.stream().limit(hosts.size() / 2 + 1).map(node -> world.host(node).clock()).toList();
    clocks.forEach(clock -> clock.shiftWallClock(fault.amount()));
    Runnable undo = () -> clocks.forEach(clock -> clock.shiftWallClock(-fault.amount()));
    skewUndoActions.add(undo);
    nemesis.afterDuration(
        fault,
        () -> {
          skewUndoActions.remove(undo);
          undo.run();
        });
  }

  void heal() {
    controlPlane.heal();
    skewUndoActions.forEach(Runnable::run);
    if (backups != null) {
      backups.heal();
    }
    if (transactions != null) {
      transactions.heal();
    }
  }
}
