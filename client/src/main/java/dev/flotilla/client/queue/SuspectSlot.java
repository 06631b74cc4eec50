package dev.flotilla.client.queue;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets only one worker of a process run a job that must run alone. A crash ends all of them, and
 * would otherwise count for the jobs of other queues too. Thread-safe.
 */
public final class SuspectSlot {
  private final AtomicReference<@Nullable WorkerHost> holder = new AtomicReference<>();

  boolean isFree() {
    return holder.get() == null;
  }

  boolean tryTake(WorkerHost worker) {
    return holder.compareAndSet(null, worker);
  }

  /** Does nothing unless this worker has the slot. */
  public void release(WorkerHost worker) {
    holder.compareAndSet(worker, null);
  }
}
