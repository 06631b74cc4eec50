package dev.flotilla.client;

import dev.flotilla.client.queue.QueueKeys;
import dev.flotilla.client.queue.QueueWorker;
import dev.flotilla.client.queue.WorkerSettings;
import dev.flotilla.client.routing.request.KvAnswer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs the jobs of a {@link JobQueue}, and keeps the JVM alive until it is closed. Closing the
 * client closes its workers first. If the process dies or pauses for 10 s, other workers take over
 * its jobs.
 */
public final class Worker implements AutoCloseable {
  private static final Duration GRACE = Duration.ofSeconds(20);

  private final QueueWorker core;
  private final HandlerThreads<?> threads;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  private Worker(QueueWorker core, HandlerThreads<?> threads) {
    this.core = core;
    this.threads = threads;
  }

  static Worker start(HandlerThreads<?> threads, QueueKeys keys, WorkerSettings settings) {
    ClientRuntime runtime = threads.client.runtime;
    runtime.checkMayBlock();
    if (runtime.isClosed()) {
      throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "the client was closed");
    }
    Worker worker =
        new Worker(
            new QueueWorker(
                keys,
                settings,
                ThisProcess.NAME,
                threads,
                runtime.loop,
                runtime.queueEvents(keys.name())),
            threads);
    runtime.workers.add(worker);
    runtime.completeOnClose(worker.stopped);
    var unused =
        worker.stopped.thenRun(() -> {
          runtime.workers.remove(worker);
          threads.shutDown();
        });
    Optional<KvAnswer.Failed> refusal =
        worker
            .core
            .start()
            .copy()
            .completeOnTimeout(
                Optional.empty(), threads.options.timeoutNanos(), TimeUnit.NANOSECONDS)
            .join();
    if (refusal.isPresent()) {
      worker.close();
      throw new NotAppliedException(KeyResults.notApplied(refusal.get()));
    }
    Thread.ofPlatform()
        .daemon(false)
        .name("flotilla-worker-" + keys.name())
        .start(worker.stopped::join);
    return worker;
  }

  /** Like {@link #stop(Duration)}, with a grace period of 20 s. */
  public CompletableFuture<Void> stop() {
    return stop(GRACE);
  }

  /**
   * Stops claiming jobs, without waiting. Handlers that still run after the grace period are
   * interrupted, and their jobs return to the queue without losing an attempt. If a handler or a
   * call of {@link System#exit} has caused the stop, they return as they do after a crash.
   *
   * @return completes when the worker has stopped, on one of the client's threads
   */
  public CompletableFuture<Void> stop(Duration grace) {
    if (threads.isHandlerThread() || ThisProcess.isExitingByItself()) {
      core.treatStopAsCrash();
    }
    var unused = core.stop(JobQueue.capped(grace)).thenRun(() -> stopped.complete(null));
    return stopped.copy();
  }

  /** Calls {@link #stop()}, and waits for the end unless one of the worker's handlers calls it. */
  @Override
  public void close() {
    CompletableFuture<Void> end = stop();
    if (!threads.isHandlerThread()) {
      threads.client.runtime.leases.await(end, GRACE.plus(Lock.TTL));
    }
  }
}
