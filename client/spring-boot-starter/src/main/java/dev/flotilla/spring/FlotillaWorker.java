package dev.flotilla.spring;

import dev.flotilla.client.JobHandler;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.Worker;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/**
 * A bean that runs a queue's jobs while the application runs. It starts after all beans are ready,
 * and stops before any is destroyed, as {@link Worker#stop()} does.
 */
public final class FlotillaWorker implements SmartLifecycle {
  private final Supplier<Worker> starter;
  private volatile @Nullable Worker worker;

  /** Takes the arguments of {@link JobQueue#work}. */
  public <T> FlotillaWorker(JobQueue<T> queue, int threads, JobHandler<T> handler) {
    this.starter = () -> queue.work(threads, handler);
  }

  @Override
  public synchronized void start() {
    if (worker == null) {
      worker = starter.get();
    }
  }

  @Override
  public boolean isRunning() {
    return worker != null;
  }

  @Override
  public void stop() {
    take().ifPresent(Worker::close);
  }

  /** Does not wait, so that the grace periods of all workers overlap. */
  @Override
  public void stop(Runnable callback) {
    var unused = take().map(Worker::stop).orElseGet(CompletableFuture::allOf).thenRun(callback);
  }

  private synchronized Optional<Worker> take() {
    Optional<Worker> running = Optional.ofNullable(worker);
    worker = null;
    return running;
  }
}
