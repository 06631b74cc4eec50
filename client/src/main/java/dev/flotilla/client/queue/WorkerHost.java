package dev.flotilla.client.queue;

import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import java.util.concurrent.CompletableFuture;

/** What a {@link QueueWorker} needs from its process. No method blocks. */
public interface WorkerHost {
  /** Sends a request. A scan covers all groups, and a read brings a value of any size. */
  CompletableFuture<KvAnswer> send(KvRequest request);

  /**
   * Watches key names from now on. The listener gets a position once the watch has started.
   *
   * @return ends the watch
   */
  Cancellable watchNames(KeyInterval keys, KeyWatch.Listener listener);

  /**
   * Starts the handler, which calls {@link Attempt#finish} at its end.
   *
   * @return interrupts the handler
   * @throws java.util.concurrent.RejectedExecutionException when there is no thread for it
   */
  Cancellable start(Attempt attempt);

  /** Returns the slot that all workers of the process share. */
  SuspectSlot suspectSlot();
}
