package dev.flotilla.simulation.redis;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.redis.runtime.IoLoop;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The event loops of one balancer. Each runs its tasks in order, but falls behind the others at
 * random, as a thread does that is descheduled. Loop 0 is the engine loop.
 */
final class SimulatedLoops {
  private static final int MAX_LOOPS = 4;
  private static final int MAX_LAG_NANOS = 3_000_000;

  final List<Loop> all = new ArrayList<>();

  private final World world;
  private final RouterProcess process;
  private final SplittableRandom random;

  /** The loop whose task is running. The process's own events count as tasks of loop 0. */
  private int current;

  SimulatedLoops(World world, RouterProcess process, SplittableRandom random) {
    this.world = world;
    this.process = process;
    this.random = random;
    for (int count = 1 + random.nextInt(MAX_LOOPS); all.size() < count; ) {
      all.add(new Loop(all.size()));
    }
  }

  final class Loop implements IoLoop {
    private final int index;
    private List<Runnable> tasks = new ArrayList<>();

    private Loop(int index) {
      this.index = index;
    }

    @Override
    public void execute(Runnable task) {
      if (tasks.isEmpty()) {
        boolean lags = all.size() > 1 && random.nextInt(20) == 0;
        process.after(lags ? random.nextInt(MAX_LAG_NANOS) : 0, this::runTasks);
      }
      tasks.add(task);
    }

    RouterEnvironment.Cancellable after(long delayNanos, Runnable task) {
      return process.after(delayNanos, () -> execute(task));
    }

    @Override
    public void afterPendingInput(Runnable task) {
      var _ = after(random.nextInt(MAX_LAG_NANOS / 10), task);
    }

    private void runTasks() {
      List<Runnable> due = tasks;
      tasks = new ArrayList<>();
      current = index;
      due.forEach(Runnable::run);
      current = 0;
    }

    /** Reports a violation unless a task of this loop is running. */
    void requireCurrent() {
      if (current != index) {
        Violation violation =
            new Violation(
                "only its own event loop touches a connection",
                "loop " + current + " has called a connection of loop " + index);
        // The engine would catch an exception, so the violation gets an event of its own.
        world
            .timeline()
            .after(
                0,
                () -> {
                  throw violation;
                });
      }
    }
  }
}
