package dev.flotilla.balancer.cache;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.common.task.Tasks;
import io.netty.channel.EventLoop;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** An event loop and the read cache that is confined to it. */
public record CacheLoop(EventLoop loop, RollCalls cache) {
  /** Returns an environment whose timer runs tasks on the loop, until the loop shuts down. */
  public static RouterEnvironment confine(RouterEnvironment environment, EventLoop loop) {
    return new RouterEnvironment(environment.ticker(), new LoopTimer(loop), environment.random());
  }

  private record LoopTimer(EventLoop loop) implements RouterEnvironment.Timer {
    private static final RouterEnvironment.Cancellable NOT_CANCELLABLE = () -> {};

    @Override
    public RouterEnvironment.Cancellable after(long delayNanos, Runnable task) {
      try {
        // Unlike execute(), this lets the loop poll its sockets between a task and the one that it
        // schedules. Reads that arrive as a roll call ends then join the next one.
        Future<?> scheduled = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        return () -> scheduled.cancel(false);
      } catch (RejectedExecutionException shutDown) {
        return NOT_CANCELLABLE;
      }
    }

    @Override
    public void runSoon(Runnable task) {
      try {
        loop.execute(task);
      } catch (RejectedExecutionException _) {
        // The loop has shut down, and its reads have ended.
      }
    }

    @Override
    public Tasks tasks() {
      return Tasks.PROCESS;
    }
  }
}
