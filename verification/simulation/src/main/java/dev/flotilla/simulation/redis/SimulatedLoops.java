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
 * The simulated event loops of one balancer. Each loop runs its tasks in order, but randomly lags
 * behind the others, like a descheduled thread. Loop 0 also runs the Redis engine, which executes
 * the commands of all connections.
 */
final class SimulatedLoops {
  private static final int MAX_LOOPS = 4;
  private static final int MAX_LAG_NANOS = 3_000_000;

  final List<Loop> all = new ArrayList<>();

  private final World world;

  /**
   * The balancer's simulated process, whose timers do not fire while it is suspended or after it
   * has ended.
   */
  private final RouterProcess process;

  private final SplittableRandom random;

  /**
   * The index of the loop whose task is running. Other events of the process count as tasks of loop
   * 0.
   */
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

    /**
     * Delays the task randomly, as a real loop does by first processing the network input that has
     * already arrived.
     */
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
        // Throw from a separate event, because the Redis engine would catch the exception.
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
