package dev.flotilla.client;

import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.queue.Attempt;
import dev.flotilla.client.queue.JobRecord;
import dev.flotilla.client.queue.QueueWorker;
import dev.flotilla.client.queue.StoredJob;
import dev.flotilla.client.queue.SuspectSlot;
import dev.flotilla.client.queue.WorkerHost;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a {@link QueueWorker} a client's connections, and runs its handlers on threads. */
final class HandlerThreads<T> implements WorkerHost {
  private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
  private static final SuspectSlot SUSPECT_SLOT = new SuspectSlot();
  private static final int MAX_HUNG_THREADS = 1_000;

  final FlotillaClient client;
  final CallOptions options;
  private final String queue;
  private final Codec<T> codec;
  private final JobHandler<T> handler;
  private final ThreadLocal<Boolean> isHandling = ThreadLocal.withInitial(() -> false);

  /** The worker limits the number of jobs. A handler that ignores its timeout keeps its thread. */
  private final ExecutorService threads;

  HandlerThreads(
      FlotillaClient client, String queue, Codec<T> codec, JobHandler<T> handler, int maxJobs) {
    this.client = client;
    // The worker retries by itself, and a request for a group that is down holds a thread's place.
    this.options =
        new CallOptions(Math.min(client.options.timeoutNanos(), Lock.TTL.toNanos()), null);
    this.queue = queue;
    this.codec = codec;
    this.handler = Objects.requireNonNull(handler);
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    this.threads =
        new ThreadPoolExecutor(
            0,
            maxJobs + MAX_HUNG_THREADS,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            task -> {
              Thread thread =
                  Thread.ofPlatform().daemon().name("flotilla-job-" + queue).unstarted(task);
              thread.setContextClassLoader(loader);
              return thread;
            });
  }

  @Override
  public CompletableFuture<KvAnswer> send(KvRequest request) {
    return client.runtime.execute(request, options).thenApply(client.runtime::withGroupName);
  }

  @Override
  public Cancellable watchNames(KeyInterval keys, KeyWatch.Listener listener) {
    CompletableFuture<Runnable> close =
        client
            .runtime
            .queryPosition(keys, /* afterLocks= */ false, options)
            .thenApply(position -> watchFrom(position, keys, listener));
    return () -> {
      var unused = close.thenAccept(Runnable::run);
    };
  }

  private Runnable watchFrom(
      Outcome<WatchPosition> position, KeyInterval keys, KeyWatch.Listener listener) {
    if (!(position instanceof Outcome.Applied<WatchPosition> start)) {
      listener.onEnded();
      return () -> {};
    }
    listener.onProgress(start.value());
    return client
        .runtime
        .path
        .watch(keys, start.value(), null, /* namesOnly= */ true, listener)
        .close();
  }

  @Override
  public Cancellable start(Attempt attempt) {
    Future<?> running = threads.submit(() -> run(attempt));
    return () -> running.cancel(/* mayInterruptIfRunning= */ true);
  }

  @Override
  public SuspectSlot suspectSlot() {
    return SUSPECT_SLOT;
  }

  private void run(Attempt attempt) {
    isHandling.set(true);
    StoredJob stored = attempt.job();
    Throwable failure;
    try {
      T value =
          CodecCalls.decode(
              codec, stored.record().payload().toByteArray(), "job " + stored.key().id());
      ClaimedJob<T> job = new ClaimedJob<>(client, attempt, value);
      handler.handle(job);
      failure = job.failure();
    } catch (Throwable e) {
      failure = e;
    }
    attempt.finish(failure == null ? null : JobRecord.describe(failure));
    if (failure != null) {
      LOG.warn(
          "The handler of job {} in the queue {} has failed in attempt {}",
          stored.key().id(),
          queue,
          stored.record().attempts() + 1,
          failure);
    }
  }

  boolean isHandlerThread() {
    return isHandling.get();
  }

  void shutDown() {
    threads.shutdown();
    SUSPECT_SLOT.release(this);
  }
}
