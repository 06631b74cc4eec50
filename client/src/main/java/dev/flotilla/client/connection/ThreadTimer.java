package dev.flotilla.client.connection;

import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.RouterEnvironment.Timer;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs delayed tasks on one daemon thread. Every request of a client sets a timer and most cancel
 * it early, so both operations are O(1) on a {@link DeadlineWheel}. The thread sleeps until the
 * next timer. Tasks run at most two milliseconds late.
 */
public final class ThreadTimer implements Timer, AutoCloseable {

  private static final int WHEEL_BUCKETS = 1_024;
  private static final long TICK_NANOS = 1_000_000L;
  private static final long FULL_HEAP_PAUSE_NANOS = 100_000_000L;
  private static final Cancellable NO_OP = () -> {};

  private final PeriodicTask taskRunner = Tasks.PROCESS.named("timer");

  private final Thread thread;

  // Guarded by this.
  private final DeadlineWheel<Task> wheel =
      new DeadlineWheel<>(WHEEL_BUCKETS, TICK_NANOS, System.nanoTime());
  private long wakeNanos = System.nanoTime();
  private boolean closed;

  private final class Task extends DeadlineWheel.Item implements Cancellable {
    private final Runnable action;

    Task(Runnable action) {
      this.action = action;
    }

    @Override
    public void cancel() {
      synchronized (ThreadTimer.this) {
        wheel.remove(this);
      }
    }
  }

  public ThreadTimer(String threadName) {
    thread = Thread.ofPlatform().daemon().name(threadName).start(this::run);
  }

  /** Returns whether the caller runs in one of the timer's tasks. */
  public boolean isCurrentThread() {
    return Thread.currentThread() == thread;
  }

  @Override
  public Cancellable after(long delayNanos, Runnable action) {
    Task task = new Task(action);
    long dueNanos = System.nanoTime() + Math.max(0, delayNanos);
    boolean earlier;
    synchronized (this) {
      if (closed) {
        // Dropping a timeout leaves no request hanging: the timer closes with its client, which
        // fails all pending requests when it closes its connections.
        return NO_OP;
      }
      wheel.add(task, dueNanos);
      earlier = dueNanos - wakeNanos < 0;
      if (earlier) {
        wakeNanos = dueNanos;
      }
    }
    if (earlier) {
      LockSupport.unpark(thread);
    }
    return task;
  }

  private void run() {
    List<Task> due = new ArrayList<>();
    int started = 0;
    while (true) {
      try {
        while (started < due.size()) {
          // This allocates, and so comes before the task counts as started.
          PeriodicTask.Work work = due.get(started).action::run;
          started++;
          taskRunner.run(work);
        }
        due.clear();
        started = 0;
        if (!awaitDue(due)) {
          return;
        }
      } catch (OutOfMemoryError e) {
        // An application often recovers from a full heap, but its client cannot without the timer.
        LockSupport.parkNanos(this, FULL_HEAP_PAUSE_NANOS);
      }
    }
  }

  /** Collects the due tasks, or sleeps if there are none. Returns false after {@link #close}. */
  private boolean awaitDue(List<Task> due) {
    long sleepNanos;
    synchronized (this) {
      if (closed) {
        return false;
      }
      long now = System.nanoTime();
      wheel.advance(now, due::add);
      sleepNanos = wheel.nanosToNext(now);
      wakeNanos = now + sleepNanos;
    }
    if (due.isEmpty()) {
      LockSupport.parkNanos(this, sleepNanos);
    }
    return true;
  }

  @Override
  public Tasks tasks() {
    return Tasks.PROCESS;
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    LockSupport.unpark(thread);
  }
}
