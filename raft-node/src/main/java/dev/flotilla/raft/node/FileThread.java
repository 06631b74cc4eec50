package dev.flotilla.raft.node;

import dev.flotilla.raft.log.BackgroundWork;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The thread on which the write-ahead log creates and deletes its files, one task at a time. */
public final class FileThread implements BackgroundWork, AutoCloseable {
  private static final long JOIN_MILLIS = 5_000;

  /** Stays short, because the log only prepares one segment ahead and deletes old ones. */
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

  private final PollingThread thread;

  public FileThread(String name, Consumer<Throwable> onFailure) {
    this.thread = new PollingThread(name, this::runTasks, onFailure);
    thread.start();
  }

  @Override
  public void submit(Runnable task) {
    synchronized (tasks) {
      tasks.add(task);
    }
    thread.wake();
  }

  /** Runs all pending tasks, and returns the nanoseconds that the thread may then sleep. */
  private long runTasks() {
    for (Runnable task = poll(); task != null; task = poll()) {
      task.run();
    }
    return Long.MAX_VALUE;
  }

  private @Nullable Runnable poll() {
    synchronized (tasks) {
      return tasks.poll();
    }
  }

  @Override
  public void close() {
    thread.stop();
    thread.join(JOIN_MILLIS);
  }
}
