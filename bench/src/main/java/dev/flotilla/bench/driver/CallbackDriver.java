package dev.flotilla.bench.driver;

import java.io.IOException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a callback-based database client to the load generator's polling {@link Driver} interface.
 * Responses are queued for the polling thread, which is woken once per batch.
 */
public final class CallbackDriver implements Driver {

  /** An asynchronous database client. */
  public interface Client extends AutoCloseable {

    /**
     * Starts the operation without blocking. The callback must be invoked exactly once, from any
     * thread, and with a failure on timeout.
     */
    void call(int connection, LoadOperation operation, Consumer<CheckedAnswer> callback);

    @Override
    void close() throws IOException;
  }

  private record Completion(int connection, LoadOperation operation, CheckedAnswer answer) {}

  private final Client client;
  private final ConcurrentLinkedQueue<Completion> completions = new ConcurrentLinkedQueue<>();
  private final boolean[] outstanding;
  private volatile @Nullable Thread waiting;

  public CallbackDriver(int connections, Client client) {
    this.client = client;
    this.outstanding = new boolean[connections];
  }

  @Override
  public void submit(int connection, LoadOperation operation) {
    if (outstanding[connection]) {
      throw new IllegalStateException("connection " + connection + " has an operation outstanding");
    }
    outstanding[connection] = true;
    client.call(
        connection,
        operation,
        answer -> {
          completions.add(new Completion(connection, operation, answer));
          Thread thread = waiting;
          if (thread != null) {
            waiting = null;
            LockSupport.unpark(thread);
          }
        });
  }

  @Override
  public void poll(long maxWaitNanos, Listener listener) {
    if (completions.isEmpty()) {
      waiting = Thread.currentThread();
      // Check again after publishing the waiting thread, to avoid a lost wake-up.
      if (completions.isEmpty()) {
        LockSupport.parkNanos(this, maxWaitNanos);
      }
      waiting = null;
    }
    // The loop is bounded, so that a steady stream of responses cannot prolong this poll.
    for (int i = 0; i < outstanding.length; i++) {
      Completion next = completions.poll();
      if (next == null) {
        return;
      }
      outstanding[next.connection] = false;
      listener.onResponse(next.connection, next.operation, next.answer);
    }
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
