package dev.flotilla.raft.node;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/**
 * The queue of a {@link FileThread}, which pauses after each deletion. A file system that discards
 * freed blocks delays every fsync meanwhile, so a series of deletions would stall all writes.
 */
final class FileTasks {
  /** A pause is this many times as long as its deletion. */
  static final int PAUSE_FACTOR = 20;

  private static final long MAX_PAUSE_NANOS = 300_000_000L;

  private record Task(Runnable body, boolean isDeletion) {}

  /** Stays short, because the log only prepares one segment ahead and deletes old ones. */
  private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();

  private final LongSupplier nanoTime;
  private long pauseEndNanos;

  FileTasks(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.pauseEndNanos = nanoTime.getAsLong();
  }

  /** May be called from any thread. */
  void add(Runnable body, boolean isDeletion) {
    tasks.add(new Task(body, isDeletion));
  }

  /** Runs the tasks that are due, and returns the nanoseconds until the next one is. */
  long runDue() {
    while (!tasks.isEmpty()) {
      long startedNanos = nanoTime.getAsLong();
      if (pauseEndNanos - startedNanos > 0 && tasks.stream().allMatch(Task::isDeletion)) {
        return pauseEndNanos - startedNanos;
      }
      Task task = tasks.remove();
      task.body.run();
      if (task.isDeletion) {
        long now = nanoTime.getAsLong();
        pauseEndNanos = now + Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (now - startedNanos));
      }
    }
    return Long.MAX_VALUE;
  }
}
