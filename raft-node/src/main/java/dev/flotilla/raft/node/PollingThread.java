package dev.flotilla.raft.node;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A thread that repeatedly calls a pass (one iteration of a component's work). Between calls, the
 * thread parks for the time that the pass returned, or until work arrives. The thread is never
 * interrupted, because that would close the file channel that it is writing to (hazard H38 in
 * docs/internals/hazards.md).
 */
public final class PollingThread {
  private final LongSupplier pass;
  private final Consumer<Throwable> onFailure;
  private final Thread thread;
  private volatile boolean signalled;
  private volatile boolean parked;
  private volatile boolean stopping;

  /**
   * Creates the thread without starting it.
   *
   * @param pass returns the nanoseconds until the next call is due
   * @param onFailure called when a pass throws; the thread ends
   */
  public PollingThread(String name, LongSupplier pass, Consumer<Throwable> onFailure) {
    this.pass = pass;
    this.onFailure = onFailure;
    this.thread = new Thread(this::run, name);
    thread.setDaemon(true);
  }

  public void start() {
    thread.start();
  }

  /**
   * Signals that work has arrived, so that another pass runs without delay. This writes {@code
   * signalled} before it reads {@code parked}, and {@link #park} the reverse, so no signal is lost.
   */
  public void wake() {
    signalled = true;
    if (parked) {
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    try {
      while (!stopping) {
        signalled = false;
        long nanos = pass.getAsLong();
        if (nanos > 0) {
          park(nanos);
        }
      }
    } catch (Throwable e) {
      onFailure.accept(e);
    }
  }

  private void park(long nanos) {
    parked = true;
    if (!signalled && !stopping) {
      LockSupport.parkNanos(this, nanos);
    }
    parked = false;
  }

  /** Waits within a pass, even if work arrives. Only the thread itself may call this. */
  void pause(long nanos) {
    LockSupport.parkNanos(this, nanos);
  }

  /** Ends the thread after its current pass. */
  public void stop() {
    stopping = true;
    LockSupport.unpark(thread);
  }

  /**
   * Waits for the thread to end, and returns false on timeout. Returns true immediately when called
   * on the thread itself.
   */
  public boolean join(long millis) {
    if (Thread.currentThread() == thread) {
      return true;
    }
    try {
      return thread.join(Duration.ofMillis(millis));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
