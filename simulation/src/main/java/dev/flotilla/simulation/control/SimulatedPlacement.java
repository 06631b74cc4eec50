package dev.flotilla.simulation.control;

import dev.flotilla.control.driver.PlacementListener;
import dev.flotilla.control.driver.PlacementOptions;
import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;
import dev.flotilla.simulation.check.DistanceChecker;
import dev.flotilla.simulation.check.Evenness;
import dev.flotilla.simulation.check.HealthChecker;
import dev.flotilla.simulation.check.MetaChecker;
import dev.flotilla.simulation.check.NodeConditions;
import dev.flotilla.simulation.check.PlacementLimits;
import dev.flotilla.simulation.check.SiteChecker;
import dev.flotilla.simulation.check.StepChecker;
import dev.flotilla.simulation.check.VoterChecker;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Enables failure detection and the planner in a simulation, checks both, and reports when they
 * have converged. The planner places replicas and leaders one step at a time, and runs in the
 * driver (the control loop on the metadata group's leader).
 */
public final class SimulatedPlacement {
  /** How long after its last fault a node may still be marked degraded. */
  private static final long AFTEREFFECTS_NANOS =
      PlacementLimits.HEALTH.window().plus(PlacementLimits.DEGRADED_AFTER).toNanos();

  /** The age beyond which a plan must come from a driver that has stopped or stalled. */
  private static final long FRESH_NANOS = 2 * PlacementLimits.HEALTH.interval().toNanos();

  private final World world;
  private final MetaChecker meta;
  private final SimulatedHealth health;
  private final NodeConditions conditions;
  private final VoterChecker voters;
  private final StepChecker steps;
  private final @Nullable SiteChecker sites;
  private final List<Runnable> sampled = new ArrayList<>();
  private @Nullable Plan plan;
  private long plannedNanos;
  private long healedNanos;
  private long stepsAtRest;

  public SimulatedPlacement(World world, MetaChecker meta, LinkConditions normalLinks) {
    this.world = world;
    this.meta = meta;
    this.health = new SimulatedHealth(world);
    this.conditions = new NodeConditions(world, normalLinks);
    this.voters = new VoterChecker(world, conditions);
    this.steps = new StepChecker(world, conditions, voters);
    meta.onChange(new HealthChecker(world, conditions)::changed);
    meta.onChange(steps::changed);
    sampled.add(voters::check);
    sampled.add(this::forgetRemovedGroupsOfGoneNodes);
    this.sites = world.topology().hasSites() ? new SiteChecker(world, meta) : null;
    if (sites != null) {
      meta.onChange(sites::changed);
      sampled.add(sites::sample);
    }
    world.timeline().at(0, () -> conditions.start(() -> sampled.forEach(Runnable::run)));
  }

  /**
   * Drops the replicas of removed groups from permanently lost nodes, which can never delete the
   * replicas themselves.
   */
  private void forgetRemovedGroupsOfGoneNodes() {
    for (Host host : world.hosts()) {
      if (host.isGone()) {
        host.groups().stream()
            .filter(meta::isRemoved)
            .forEach(group -> world.dismiss(host.id(), group));
      }
    }
  }

  /**
   * Adds the check that latency between sites does not trigger failure handling. The run must have
   * no faults.
   */
  public void checkThatDistanceIsHarmless() {
    DistanceChecker distance = new DistanceChecker(world);
    meta.onChange(distance::changed);
    sampled.add(distance::sample);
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
          public void planned(Plan newest, ClusterState state) {
            plan = newest;
            plannedNanos = world.timeline().nowNanos();
            world.marks().hitIf(!newest.waiting().isEmpty(), Mark.STEP_WAITED);
            world
                .marks()
                .hitIf(
                    newest.waiting().stream()
                        .anyMatch(step -> step.waitsFor().contains("its site a majority")),
                    Mark.STEP_WAITED_FOR_A_SITE);
          }
        });
  }

  void healed() {
    healedNanos = world.timeline().nowNanos();
  }

  /** Describes why the placement has not reached a fixed point. The list is empty once it has. */
  List<String> missing(ClusterState state) {
    long nowNanos = world.timeline().nowNanos();
    stepsAtRest = steps.steps();
    if (nowNanos - healedNanos < AFTEREFFECTS_NANOS || nowNanos - plannedNanos > FRESH_NANOS) {
      return List.of("no driver has seen the cluster without faults");
    }
    List<String> missing =
        new ArrayList<>(sites == null ? evenness(state).flaws() : sites.flaws(live(state)));
    if (plan != null && !plan.isEmpty()) {
      missing.add("the plan is not empty: " + plan);
    }
    for (Host host : world.hosts()) {
      HealthMark mark = state.health().get(host.id());
      if (!state.addresses().containsKey(host.id())) {
        if (host.isUp() && !state.nodes().containsKey(host.id())) {
          missing.add("n" + host.id() + " has not registered");
        }
      } else if (host.isGone()
          ? mark == null || mark.getLiveness() != Liveness.LIVENESS_DEAD
          : mark != null) {
        missing.add("n%d has the wrong mark: %s".formatted(host.id(), mark));
      }
    }
    return missing;
  }

  private Evenness evenness(ClusterState state) {
    return new Evenness(world, live(state));
  }

  private List<Integer> live(ClusterState state) {
    return state.addresses().keySet().stream().filter(node -> !world.host(node).isGone()).toList();
  }

  /**
   * Checks that the planner has stayed at its fixed point. Must be called more than one cooldown
   * period after convergence.
   */
  void checkAtRest() {
    ClusterState state = Objects.requireNonNull(meta.state());
    long later = steps.steps() - stepsAtRest;
    List<String> missing = missing(state);
    if (later > 0 || !missing.isEmpty()) {
      throw new Violation(
          "the planner stays at its fixed point", later + " more steps; " + missing);
    }
    world.marks().hitIf(evenness(state).isWithinOne(), Mark.ENDED_WITHIN_ONE_OF_EVEN);
  }
}
