package dev.flotilla.balancer.etcd;

import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.RouterEnvironment;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;

/** A manually advanced clock and a task loop that runs on the test's thread. */
public final class ManualEnvironment {
  private record Timer(long atNanos, long number, Runnable task) {}

  private final Queue<Timer> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timer::atNanos).thenComparing(Timer::number));
  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private long nowNanos;
  private long timersSet;

  public RouterEnvironment environment(long seed) {
    return new RouterEnvironment(
        () -> nowNanos,
        (delayNanos, task) -> {
          Timer timer = new Timer(nowNanos + delayNanos, timersSet++, task);
          timers.add(timer);
          return () -> timers.remove(timer);
        },
        new SplittableRandom(seed));
  }

  public TaskLoop loop(long seed) {
    return new TaskLoop(this::execute, environment(seed));
  }

  public void execute(Runnable task) {
    tasks.add(task);
  }

  /** Runs one task of the loop; false when there is none. */
  public boolean runOne() {
    Runnable task = tasks.poll();
    if (task != null) {
      task.run();
    }
    return task != null;
  }

  /** Runs the loop until it has nothing to do. */
  public void run() {
    while (runOne()) {}
  }

  /** Lets the running task take time. */
  public void spend(long nanos) {
    nowNanos += nanos;
  }

  /** Advances the clock, running all timers and tasks that become due. */
  public void pass(long nanos) {
    long untilNanos = nowNanos + nanos;
    run();
    while (!timers.isEmpty() && timers.element().atNanos() <= untilNanos) {
      nowNanos = timers.element().atNanos();
      timers.remove().task().run();
      run();
    }
    nowNanos = untilNanos;
  }
}
