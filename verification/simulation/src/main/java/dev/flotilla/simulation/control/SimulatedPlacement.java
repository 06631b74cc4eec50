package dev.flotilla.simulation.control;

import dev.flotilla.control.driver.PlacementListener;
import dev.flotilla.control.driver.PlacementOptions;
import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;
import dev.flotilla.simulation.check.BalanceChecker;
import dev.flotilla.simulation.check.HealthChecker;
import dev.flotilla.simulation.check.LatencyToleranceChecker;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.check.NodeConditions;
import dev.flotilla.simulation.check.PlacementLimits;
import dev.flotilla.simulation.check.PlannerStepChecker;
import dev.flotilla.simulation.check.SiteChecker;
import dev.flotilla.simulation.check.VoterChecker;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Enables failure detection and the planner in a simulation, checks both, and reports when they
 * have converged. The planner places replicas and leaders one step at a time, and runs in the
 * driver (the control loop on the metadata group's leader). A {@link CoverageMark} counts a
 * situation that runs should reach.
 */
public final class SimulatedPlacement {
  /**
   * How long after its last fault a node may still be marked degraded (performing worse than its
   * peers).
   */
  private static final long SETTLE_NANOS =
      PlacementLimits.HEALTH.window().plus(PlacementLimits.DEGRADED_AFTER).toNanos();

  /** The age beyond which a plan must come from a driver that has stopped or stalled. */
  private static final long MAX_PLAN_AGE_NANOS = 2 * PlacementLimits.HEALTH.interval().toNanos();

  private final World world;

  /** Follows the metadata group's log, and reports each change of the cluster state. */
  private final MetadataChecker metaChecker;

  /** Runs the heartbeats and health reports in every simulated process. */
  private final SimulatedHealth health;

  /**
   * Periodically samples which nodes really are down or slow, as the ground truth for the checks.
   */
  private final NodeConditions conditions;

  /** Checks that no membership change reduces a group's number of live voters. */
  private final VoterChecker voterChecker;

  /** Counts the planner's steps, and checks that each was safe to start. */
  private final PlannerStepChecker stepChecker;

  /** Checks the placement across sites (data centers), or is null if the cluster has none. */
  private final @Nullable SiteChecker siteChecker;

  private final List<Runnable> periodicChecks = new ArrayList<>();
  private @Nullable Plan plan;
  private long plannedNanos;
  private long healedNanos;
  private long stepsAtConvergence;

  public SimulatedPlacement(World world, MetadataChecker metaChecker, LinkConditions normalLinks) {
    this.world = world;
    this.metaChecker = metaChecker;
    this.health = new SimulatedHealth(world);
    this.conditions = new NodeConditions(world, normalLinks);
    this.voterChecker = new VoterChecker(world, conditions);
    this.stepChecker = new PlannerStepChecker(world, conditions, voterChecker);
    metaChecker.onChange(new HealthChecker(world, conditions)::onStateChange);
    metaChecker.onChange(stepChecker::onStateChange);
    periodicChecks.add(voterChecker::check);
    periodicChecks.add(this::dropRemovedGroupsFromLostNodes);
    this.siteChecker = world.topology().hasSites() ? new SiteChecker(world, metaChecker) : null;
    if (siteChecker != null) {
      metaChecker.onChange(siteChecker::onStateChange);
      periodicChecks.add(siteChecker::sample);
    }
    world.timeline().at(0, () -> conditions.start(() -> periodicChecks.forEach(Runnable::run)));
  }

  /**
   * Drops the replicas of removed groups from permanently lost nodes, which can never delete the
   * replicas themselves.
   */
  private void dropRemovedGroupsFromLostNodes() {
    for (Host host : world.hosts()) {
      if (host.isDestroyed()) {
        host.groups().stream()
            .filter(metaChecker::isRemoved)
            .forEach(group -> world.removeReplica(host.id(), group));
      }
    }
  }

  /**
   * Adds the check that latency between sites (data centers) does not trigger failure handling. The
   * run must have no faults.
   */
  public void addLatencyToleranceCheck() {
    LatencyToleranceChecker checker = new LatencyToleranceChecker(world);
    metaChecker.onChange(checker::onStateChange);
    periodicChecks.add(checker::sample);
  }

  SimulatedHealth health() {
    return health;
  }

  PlacementOptions options() {
    return new PlacementOptions(
        PlacementLimits.placement(world.topology()),
        PlacementLimits.HEALTH,
        new PlacementListener() {
          @Override
          public void onPlan(Plan newest, ClusterState state) {
            plan = newest;
            plannedNanos = world.timeline().nowNanos();
            // A waiting step is planned, but not yet safe to start. waitsFor() gives the reason.
            world.coverage().hitIf(!newest.waiting().isEmpty(), CoverageMark.STEP_WAITED);
            world
                .coverage()
                .hitIf(
                    newest.waiting().stream()
                        .anyMatch(step -> step.waitsFor().contains("its site a majority")),
                    CoverageMark.STEP_WAITED_FOR_A_SITE);
          }
        });
  }

  void onFaultsEnded() {
    healedNanos = world.timeline().nowNanos();
  }

  /** Describes why the placement has not reached a fixed point. The list is empty once it has. */
  List<String> unmetConditions(ClusterState state) {
    long nowNanos = world.timeline().nowNanos();
    stepsAtConvergence = stepChecker.stepCount();
    if (nowNanos - healedNanos < SETTLE_NANOS || nowNanos - plannedNanos > MAX_PLAN_AGE_NANOS) {
      return List.of("no driver has seen the cluster without faults");
    }
    List<String> unmet =
        new ArrayList<>(
            siteChecker == null
                ? balanceChecker(state).findProblems()
                : siteChecker.findProblems(liveNodes(state)));
    if (plan != null && !plan.isEmpty()) {
      unmet.add("the plan is not empty: " + plan);
    }
    for (Host host : world.hosts()) {
      // The node's stored health record, which a healthy node must not have.
      HealthMark nodeHealth = state.healthMarks().get(host.id());
      // A node without an address has not registered, or has been removed and is listed only in
      // nodes().
      if (!state.addresses().containsKey(host.id())) {
        if (host.isUp() && !state.nodes().containsKey(host.id())) {
          unmet.add("n" + host.id() + " has not registered");
        }
      } else if (host.isDestroyed()
          ? nodeHealth == null || nodeHealth.getLiveness() != Liveness.LIVENESS_DEAD
          : nodeHealth != null) {
        unmet.add("n%d has the wrong mark: %s".formatted(host.id(), nodeHealth));
      }
    }
    return unmet;
  }

  private BalanceChecker balanceChecker(ClusterState state) {
    return new BalanceChecker(world, liveNodes(state));
  }

  private List<Integer> liveNodes(ClusterState state) {
    return state.addresses().keySet().stream()
        .filter(node -> !world.host(node).isDestroyed())
        .toList();
  }

  /**
   * Checks that the planner has stayed at its fixed point, and records whether the nodes' replica
   * and leader counts each differ by at most one. Must be called more than one cooldown period (the
   * time for which balancing leaves a changed group alone) after convergence.
   */
  void checkAfterConvergence() {
    ClusterState state = Objects.requireNonNull(metaChecker.state());
    long extraSteps = stepChecker.stepCount() - stepsAtConvergence;
    List<String> unmet = unmetConditions(state);
    if (extraSteps > 0 || !unmet.isEmpty()) {
      throw new Violation(
          "the planner stays at its fixed point", extraSteps + " more steps; " + unmet);
    }
    world
        .coverage()
        .hitIf(balanceChecker(state).isBalancedWithinOne(), CoverageMark.ENDED_WITHIN_ONE_OF_EVEN);
  }
}
