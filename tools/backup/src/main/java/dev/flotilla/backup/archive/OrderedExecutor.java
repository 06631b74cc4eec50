package dev.flotilla.backup.archive;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Processes items concurrently, and delivers the results in order. At most {@code maxInFlight}
 * items are started but not yet delivered, which bounds memory use.
 */
public record OrderedExecutor(Executor executor, int maxInFlight) {
  /** An instance that processes items sequentially on the caller's thread. */
  public static final OrderedExecutor SERIAL = new OrderedExecutor(Runnable::run, 1);

  /** Processes one item, on the executor. */
  public interface Task<I, R> {
    R run(I item) throws IOException;
  }

  /** Receives one result, on the caller's thread. */
  public interface Receiver<I, R> {
    void accept(I item, R result) throws IOException;
  }

  /** Stops at the first failure. No task is still running when this method returns or throws. */
  public <I, R> void forEach(List<I> items, Task<I, R> task, Receiver<I, R> receiver)
      throws IOException {
    Deque<CompletableFuture<R>> running = new ArrayDeque<>();
    int started = 0;
    try {
      for (I item : items) {
        while (started < items.size() && running.size() < maxInFlight) {
          I next = items.get(started++);
          running.add(CompletableFuture.supplyAsync(() -> unchecked(task, next), executor));
        }
        receiver.accept(item, await(running.remove()));
      }
    } finally {
      running.forEach(future -> future.handle((_, _) -> true).join());
    }
  }

  private static <I, R> R unchecked(Task<I, R> task, I item) {
    try {
      return task.run(item);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static <R> R await(CompletableFuture<R> future) throws IOException {
    try {
      return future.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case UncheckedIOException io -> throw io.getCause();
        case RuntimeException bug -> throw bug;
        case Error error -> throw error;
        case null, default -> throw e;
      }
    }
  }
}
