package dev.flotilla.simulation.workload;

import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.World;
import java.util.SplittableRandom;

/**
 * A simulated client that starts one operation at a time, with an exponentially distributed think
 * time before each.
 */
abstract class SequentialClient {
  final World world;

  /** Records which situations of interest the run has reached. */
  final CoverageMarks marks;

  final WorkloadPlan plan;
  final SplittableRandom random;

  /**
   * Whether an operation is in flight. Subclasses set this flag so that the workload can tell when
   * all clients are idle.
   */
  boolean busy;

  private int remainingOperations;

  SequentialClient(World world, WorkloadPlan plan, SplittableRandom random) {
    this.world = world;
    this.marks = world.coverage();
    this.plan = plan;
    this.random = random;
    this.remainingOperations = plan.operations();
  }

  /**
   * Begins an operation. The implementation calls {@link #scheduleNext} when the next operation may
   * be scheduled.
   */
  abstract void begin();

  final void scheduleNext() {
    long pause = (long) (-Math.log(1 - random.nextDouble()) * plan.thinkMillis() * 1e6);
    world.timeline().after(pause, this::next);
  }

  private void next() {
    if (remainingOperations > 0) {
      remainingOperations--;
      begin();
    }
  }

  void stop() {
    remainingOperations = 0;
  }
}
