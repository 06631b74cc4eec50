package dev.flotilla.raft.apply;

import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Schedules recurring tasks, one per Raft group, on a few workers. Each task runs on one worker at
 * a time, and tasks run in the order in which they became ready. The scheduler is thread-safe but
 * creates no threads, so it also works in deterministic simulation.
 *
 * <p>A typical run of a task takes less time than waking a thread, so an ordinary thread pool would
 * spend more on wake-ups than on work. Here only a quarter of the workers start immediately. The
 * others start when a task or reply has waited for {@link #MAX_WAIT_NANOS}, because the running
 * workers are blocked on the disk or cannot keep up. One idle worker, the watchdog, checks for this
 * on a timer, and only while tasks compete. A worker becomes idle when no task is ready.
 *
 * <p>The client replies of consecutive runs are flushed together, so that they share network
 * messages. The scheduler buffers the replies itself, because a worker may block in its next run.
 */
final class ApplyScheduler {
  /**
   * How long a task or a reply may wait for a worker that is running another task. It is also the
   * watchdog's period, and is longer than an ordinary batch of writes takes.
   */
  static final long MAX_WAIT_NANOS = 3_000_000L;

  /** The watchdog polls so long after it was last needed, which is cheaper than waking it. */
  static final long WATCHDOG_LINGER_NANOS = 7 * MAX_WAIT_NANOS;

  private static final long NEVER = Long.MAX_VALUE;

  private static final class Task {
    final LongSupplier body;
    final ReplyOutbox replies;

    /** Whether the task is ready or running. */
    boolean scheduled;

    /** Whether work has arrived since the task's last run began. */
    boolean signalled;

    long readyNanos;
    long dueNanos;

    Task(LongSupplier body, ReplyOutbox replies) {
      this.body = body;
      this.replies = replies;
    }
  }

  private enum State {
    IDLE,
    /** The worker is about to take a task or become idle, and will not block before that. */
    BETWEEN_TASKS,
    RUNNING
  }

  private final Clock clock;
  private final AtomicLong busyNanos;
  private final List<Worker> workers = new ArrayList<>();
  private final int eagerWorkers;
  private final ArrayDeque<Task> ready = new ArrayDeque<>();

  /** The tasks that have requested a later run. None is due before {@link #firstDueNanos}. */
  private final Set<Task> delayed = new LinkedHashSet<>();

  private long firstDueNanos = NEVER;
  private final ReplyOutbox unflushed = new ReplyOutbox();
  private long unflushedSinceNanos;
  private @Nullable Worker watchdog;
  private long watchdogUntilNanos;
  private int runningTasks;
  private long busySinceNanos;

  /** {@code busyNanos} accumulates the time during which at least one task was running. */
  ApplyScheduler(int workerCount, Clock clock, AtomicLong busyNanos) {
    this.clock = clock;
    this.busyNanos = busyNanos;
    this.eagerWorkers = Math.max(1, workerCount / 4);
    for (int i = 0; i < workerCount; i++) {
      workers.add(new Worker());
    }
  }

  List<? extends ApplyExecutor.Worker> workers() {
    return workers;
  }

  /**
   * Registers a task.
   *
   * @param body does the task's work, and returns the nanoseconds until its next run is due
   * @param replies collects the task's client replies, which the scheduler flushes
   * @return a callback that signals that the task has work
   */
  Runnable register(LongSupplier body, ReplyOutbox replies) {
    Task task = new Task(body, replies);
    return () -> wake(signal(task));
  }

  /** Flushes the remaining replies after the workers have stopped. */
  synchronized void flushReplies() {
    unflushed.flush();
  }

  private static void wake(@Nullable Worker worker) {
    if (worker != null) {
      worker.wakeUp.run();
    }
  }

  private synchronized @Nullable Worker signal(Task task) {
    task.signalled = true;
    if (task.scheduled) {
      return null;
    }
    long nowNanos = clock.nanoTime();
    enqueue(task, nowNanos);
    return selectWorkerToWake(nowNanos);
  }

  private void enqueue(Task task, long nowNanos) {
    task.scheduled = true;
    task.readyNanos = nowNanos;
    ready.add(task);
  }

  /** Returns an idle worker that must wake to run a task or to become the watchdog, or null. */
  private @Nullable Worker selectWorkerToWake(long nowNanos) {
    if (ready.isEmpty() && unflushed.isEmpty() && delayed.isEmpty()) {
      return null;
    }
    Worker idle = null;
    int free = 0;
    int running = 0;
    for (Worker worker : workers) {
      if (worker.state == State.BETWEEN_TASKS) {
        free++;
      } else if (worker.state == State.RUNNING) {
        // A worker in a long run is probably blocked on the disk, so another takes its place.
        running += nowNanos - worker.runStartNanos < MAX_WAIT_NANOS ? 1 : 0;
      } else if (idle == null || idle == watchdog) {
        idle = worker;
      }
    }
    if (idle == null) {
      return null;
    }
    if (ready.size() > free && free + running < eagerWorkers) {
      start(idle);
      return idle;
    }
    if (free > 0) {
      return null; // the free worker repeats this check when it starts a task
    }
    watchdogUntilNanos = nowNanos + WATCHDOG_LINGER_NANOS;
    if (watchdog != null) {
      return null;
    }
    watchdog = idle;
    return idle;
  }

  private void start(Worker worker) {
    worker.state = State.BETWEEN_TASKS;
    if (watchdog == worker) {
      watchdog = null;
    }
  }

  /** Queues the delayed tasks that are due, and returns whether any became ready. */
  private boolean enqueueDue(long nowNanos) {
    if (nowNanos < firstDueNanos) {
      return false;
    }
    int before = ready.size();
    firstDueNanos = NEVER;
    for (Iterator<Task> all = delayed.iterator(); all.hasNext(); ) {
      Task task = all.next();
      if (task.dueNanos > nowNanos) {
        firstDueNanos = Math.min(firstDueNanos, task.dueNanos);
        continue;
      }
      all.remove();
      if (!task.scheduled) {
        enqueue(task, nowNanos);
      }
    }
    return ready.size() > before;
  }

  /** Returns how long the oldest ready task or unflushed reply has waited. */
  private long waitedNanos(long nowNanos) {
    long task = ready.isEmpty() ? 0 : nowNanos - ready.getFirst().readyNanos;
    return unflushed.isEmpty() ? task : Math.max(task, nowNanos - unflushedSinceNanos);
  }

  /** Returns how long an idle worker may sleep. */
  private long idleNanos(Worker worker, long nowNanos) {
    long untilDue = delayed.isEmpty() ? NEVER : Math.max(0, firstDueNanos - nowNanos);
    if (worker != watchdog) {
      return untilDue;
    }
    if (nowNanos - watchdogUntilNanos >= 0 && ready.isEmpty() && unflushed.isEmpty()) {
      watchdog = null;
      return untilDue;
    }
    return Math.min(untilDue, MAX_WAIT_NANOS - waitedNanos(nowNanos));
  }

  private void beginRun(Worker worker, Task task, long nowNanos) {
    task.signalled = false;
    worker.state = State.RUNNING;
    worker.runStartNanos = nowNanos;
    if (runningTasks++ == 0) {
      busySinceNanos = nowNanos;
    }
  }

  private synchronized void endRun(Worker worker, Task task, long waitNanos) {
    long nowNanos = clock.nanoTime();
    worker.state = State.BETWEEN_TASKS;
    runningTasks--;
    busyNanos.addAndGet(nowNanos - busySinceNanos);
    busySinceNanos = nowNanos;
    if (unflushed.isEmpty()) {
      unflushedSinceNanos = nowNanos;
    }
    task.replies.moveTo(unflushed);
    if (ready.isEmpty() || nowNanos - unflushedSinceNanos >= MAX_WAIT_NANOS) {
      unflushed.moveTo(worker.flushing);
    }
    task.scheduled = false;
    if (task.signalled || waitNanos <= 0) {
      enqueue(task, nowNanos);
    } else if (waitNanos != NEVER) {
      task.dueNanos = nowNanos + waitNanos;
      firstDueNanos = Math.min(firstDueNanos, task.dueNanos);
      delayed.add(task);
    } else if (!delayed.isEmpty()) {
      delayed.remove(task);
    }
  }

  private final class Worker implements ApplyExecutor.Worker {
    /** Replies that this worker flushes once it has released the lock. */
    final ReplyOutbox flushing = new ReplyOutbox();

    volatile Runnable wakeUp = () -> {};
    State state = State.IDLE;

    /** The time at which the worker's current run began. */
    long runStartNanos;

    @Override
    public void onWork(Runnable action) {
      wakeUp = action;
    }

    /** Runs at most one task, and returns the nanoseconds until the next call is due. */
    @Override
    public long pass() {
      Task task;
      Worker toWake = null;
      long waitNanos = 0;
      synchronized (ApplyScheduler.this) {
        long nowNanos = clock.nanoTime();
        boolean due = enqueueDue(nowNanos);
        if (state == State.IDLE) {
          if (!due && waitedNanos(nowNanos) < MAX_WAIT_NANOS) {
            return idleNanos(this, nowNanos);
          }
          start(this);
          unflushed.moveTo(flushing);
        }
        task = ready.poll();
        if (task == null) {
          state = State.IDLE;
          unflushed.moveTo(flushing);
          waitNanos = idleNanos(this, nowNanos);
        } else {
          beginRun(this, task, nowNanos);
          toWake = selectWorkerToWake(nowNanos);
        }
      }
      wake(toWake);
      flushing.flush();
      if (task != null) {
        endRun(this, task, task.body.getAsLong());
        flushing.flush();
      }
      return waitNanos;
    }
  }
}
