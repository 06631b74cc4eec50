package dev.flotilla.bench.driver;

import java.io.IOException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A driver over a client that calls back on threads of its own. Answers are queued for the thread
 * that polls, which is woken once for all that came meanwhile.
 */
public final class CallbackDriver implements Driver {

  /** The client of some database. */
  public interface Client extends AutoCloseable {

    /**
     * Starts the operation and does not wait for it. The answer must be given exactly once, from
     * any thread; a client that hears nothing gives the operation up after a while.
     */
    void call(int connection, LoadOperation operation, Consumer<CheckedAnswer> answer);

    @Override
    void close() throws IOException;
  }

  private record Answered(int connection, LoadOperation operation, CheckedAnswer answer) {}

  private final Client client;
  private final ConcurrentLinkedQueue<Answered> answered = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<Runnable> scanEnds = new ConcurrentLinkedQueue<>();
  private final boolean[] outstanding;
  private volatile @Nullable Thread waiting;

  public CallbackDriver(int connections, Client client) {
    this.client = client;
    this.outstanding = new boolean[connections];
  }

  @Override
  public int connections() {
    return outstanding.length;
  }

  @Override
  public void submit(int connection, LoadOperation operation) {
    if (outstanding[connection]) {
      throw new IllegalStateException("connection " + connection + " has an operation outstanding");
    }
    outstanding[connection] = true;
    client.call(
        connection,
        operation instanceof LoadOperation.Scan scan ? endingInPoll(scan) : operation,
        answer -> {
          answered.add(new Answered(connection, operation, answer));
          Thread thread = waiting;
          if (thread != null) {
            waiting = null;
            LockSupport.unpark(thread);
          }
        });
  }

  /** A scan's callback changes its source, which only the polling thread may use. */
  private LoadOperation endingInPoll(LoadOperation.Scan scan) {
    return new LoadOperation.Scan(
        scan.key(),
        scan.limit(),
        scan.cursor(),
        cursor -> scanEnds.add(() -> scan.onEnd().accept(cursor)));
  }

  @Override
  public void poll(long maxWaitNanos, Listener listener) {
    if (answered.isEmpty()) {
      waiting = Thread.currentThread();
      // Looked at again after saying so: an answer that came in between has seen nobody to wake.
      if (answered.isEmpty()) {
        LockSupport.parkNanos(this, maxWaitNanos);
      }
      waiting = null;
    }
    // At most one for each connection: what comes meanwhile is the next poll's.
    for (int i = 0; i < outstanding.length; i++) {
      Answered next = answered.poll();
      if (next == null) {
        return;
      }
      while (next.operation instanceof LoadOperation.Scan && !scanEnds.isEmpty()) {
        scanEnds.remove().run();
      }
      outstanding[next.connection] = false;
      listener.answered(next.connection, next.operation, next.answer);
    }
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
