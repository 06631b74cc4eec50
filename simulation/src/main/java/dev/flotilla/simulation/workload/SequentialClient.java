package dev.flotilla.simulation.workload;

import dev.flotilla.simulation.world.Marks;
import dev.flotilla.simulation.world.World;
import java.util.SplittableRandom;

/**
 * A simulated client that starts one operation at a time, with an exponentially distributed think
 * time before each.
 */
abstract class SequentialClient {
  final World world;
  final Marks marks;
  final WorkloadPlan plan;
  final SplittableRandom random;
  boolean busy;
  private int left;

  SequentialClient(World world, WorkloadPlan plan, SplittableRandom random) {
    this.world = world;
    this.marks = world.marks();
    this.plan = plan;
    this.random = random;
    this.left = plan.operations();
  }

  /**
   * Begins an operation. The implementation calls {@link #think} when the next operation may be
   * scheduled.
   */
  abstract void begin();

  final void think() {
    long pause = (long) (-Math.log(1 - random.nextDouble()) * plan.thinkMillis() * 1e6);
    world.timeline().after(pause, this::next);
  }

  private void next() {
    if (left > 0) {
      left--;
      begin();
    }
  }

  void stop() {
    left = 0;
  }
}
