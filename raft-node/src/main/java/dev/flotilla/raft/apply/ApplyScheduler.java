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
 * Runs tasks, one per group, on a few workers: each task on one worker at a time, in the order in
 * which they became ready. Thread-safe. It has no threads, so the simulator runs it too.
 *
 * <p>A typical turn of a task takes less time than waking a thread, so an ordinary thread pool
 * would spend more on wake-ups than on work. Here only a quarter of the workers start at once. The
 * others start when something has waited for {@link #MAX_WAIT_NANOS}, because the running ones wait
 * for the disk or cannot keep up. One idle worker, the watcher, checks that on a timer, and only
 * while tasks compete. A worker stops when no task is ready.
 *
 * <p>Replies of consecutive turns are flushed together, so that they share messages. They wait here
 * and not with a worker, which may block in its next turn.
 */
final class ApplyScheduler {
  /** How long a task or a reply waits for a worker that is in another task's turn. */
  static final long MAX_WAIT_NANOS = 1_000_000L;

  /** The watcher stays this long after it was last needed, because waking it costs more. */
  static final long WATCH_NANOS = 20 * MAX_WAIT_NANOS;

  private static final long NEVER = Long.MAX_VALUE;

  private static final class Task {
    final LongSupplier turn;
    final ReplyOutbox replies;

    /** Whether the task is ready or running. */
    boolean scheduled;

    /** Whether work has arrived since the task's turn began. */
    boolean signalled;

    long readyNanos;
    long dueNanos;

    Task(LongSupplier turn, ReplyOutbox replies) {
      this.turn = turn;
      this.replies = replies;
    }
  }

  private enum State {
    IDLE,
    /** Will take a task or become idle, without blocking before. */
    BETWEEN_TURNS,
    IN_TURN
  }

  private final Clock clock;
  private final AtomicLong busyNanos;
  private final List<Worker> workers = new ArrayList<>();
  private final int eagerWorkers;
  private final ArrayDeque<Task> ready = new ArrayDeque<>();

  /** Tasks that have asked for a later turn. None is due before {@link #firstDueNanos}. */
  private final Set<Task> timed = new LinkedHashSet<>();

  private long firstDueNanos = NEVER;
  private final ReplyOutbox unflushed = new ReplyOutbox();
  private long unflushedSinceNanos;
  private @Nullable Worker watcher;
  private long watchUntilNanos;
  private int turns;
  private long busySinceNanos;

  /**
   * @param busyNanos counts the time in which at least one task was running
   */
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
   * @param turn does the task's work, and returns the nanoseconds until its next turn is due
   * @param replies what a turn answers; the scheduler flushes it
   * @return signals that the task has work
   */
  Runnable register(LongSupplier turn, ReplyOutbox replies) {
    Task task = new Task(turn, replies);
    return () -> wake(signal(task));
  }

  /** Called after the last pass. */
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
    return recruit(nowNanos);
  }

  private void enqueue(Task task, long nowNanos) {
    task.scheduled = true;
    task.readyNanos = nowNanos;
    ready.add(task);
  }

  /** Returns an idle worker that must be woken, to start or to become the watcher. */
  private @Nullable Worker recruit(long nowNanos) {
    if (ready.isEmpty() && unflushed.isEmpty() && timed.isEmpty()) {
      return null;
    }
    Worker idle = null;
    int free = 0;
    int running = 0;
    for (Worker worker : workers) {
      if (worker.state == State.BETWEEN_TURNS) {
        free++;
      } else if (worker.state == State.IN_TURN) {
        // A worker in a long turn probably waits for the disk, and another takes its place.
        running += nowNanos - worker.turnNanos < MAX_WAIT_NANOS ? 1 : 0;
      } else if (idle == null || idle == watcher) {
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
      return null; // it recruits when it begins its turn
    }
    watchUntilNanos = nowNanos + WATCH_NANOS;
    if (watcher != null) {
      return null;
    }
    watcher = idle;
    return idle;
  }

  private void start(Worker worker) {
    worker.state = State.BETWEEN_TURNS;
    if (watcher == worker) {
      watcher = null;
    }
  }

  /** Returns whether a task has become ready. */
  private boolean enqueueDue(long nowNanos) {
    if (nowNanos < firstDueNanos) {
      return false;
    }
    int before = ready.size();
    firstDueNanos = NEVER;
    for (Iterator<Task> all = timed.iterator(); all.hasNext(); ) {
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

  /** How long the first ready task, or the first reply, has waited. */
  private long waitedNanos(long nowNanos) {
    long task = ready.isEmpty() ? 0 : nowNanos - ready.getFirst().readyNanos;
    return unflushed.isEmpty() ? task : Math.max(task, nowNanos - unflushedSinceNanos);
  }

  /** The time until an idle worker's next pass. */
  private long idleNanos(Worker worker, long nowNanos) {
    long untilDue = timed.isEmpty() ? NEVER : Math.max(0, firstDueNanos - nowNanos);
    if (worker != watcher) {
      return untilDue;
    }
    if (nowNanos - watchUntilNanos >= 0 && ready.isEmpty() && unflushed.isEmpty()) {
      watcher = null;
      return untilDue;
    }
    return Math.min(untilDue, MAX_WAIT_NANOS - waitedNanos(nowNanos));
  }

  private void beginTurn(Worker worker, Task task, long nowNanos) {
    task.signalled = false;
    worker.state = State.IN_TURN;
    worker.turnNanos = nowNanos;
    if (turns++ == 0) {
      busySinceNanos = nowNanos;
    }
  }

  private synchronized void endTurn(Worker worker, Task task, long waitNanos) {
    long nowNanos = clock.nanoTime();
    worker.state = State.BETWEEN_TURNS;
    turns--;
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
      timed.add(task);
    } else if (!timed.isEmpty()) {
      timed.remove(task);
    }
  }

  private final class Worker implements ApplyExecutor.Worker {
    /** Replies that this worker flushes once it has released the lock. */
    final ReplyOutbox flushing = new ReplyOutbox();

    volatile Runnable wakeUp = () -> {};
    State state = State.IDLE;

    /** When its turn began. */
    long turnNanos;

    @Override
    public void onWork(Runnable action) {
      wakeUp = action;
    }

    /** Runs at most one turn. */
    @Override
    public long pass() {
      Task task;
      Worker recruited = null;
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
          beginTurn(this, task, nowNanos);
          recruited = recruit(nowNanos);
        }
      }
      wake(recruited);
      flushing.flush();
      if (task != null) {
        endTurn(this, task, task.turn.getAsLong());
        flushing.flush();
      }
      return waitNanos;
    }
  }
}
