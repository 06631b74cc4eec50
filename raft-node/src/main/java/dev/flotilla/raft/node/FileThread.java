package dev.flotilla.raft.node;

import dev.flotilla.raft.log.BackgroundWork;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** The thread on which the write-ahead log creates and deletes its files, one task at a time. */
public final class FileThread implements BackgroundWork, AutoCloseable {
  private static final long JOIN_MILLIS = 5_000;
  private static final long PAUSE_NANOS = 10_000_000L;

  private static final long SPACE_POLL_NANOS = 100_000_000L;

  private final FileTasks tasks;
  private final PollingThread thread;

  public FileThread(String name, LongSupplier nanoTime, Consumer<Throwable> onFailure) {
    this.tasks = new FileTasks(nanoTime);
    this.thread = new PollingThread(name, tasks::runDue, onFailure);
    thread.start();
  }

  @Override
  public void submit(Runnable task) {
    tasks.add(task, /* isDeletion= */ false);
    thread.wake();
  }

  @Override
  public void pause() {
    thread.pause(PAUSE_NANOS);
  }

  @Override
  public boolean awaitSpace() {
    thread.pause(SPACE_POLL_NANOS);
    return true;
  }

  @Override
  public void submitDeletion(Runnable task) {
    tasks.add(task, /* isDeletion= */ true);
    thread.wake();
  }

  @Override
  public void close() {
    thread.stop();
    thread.join(JOIN_MILLIS);
  }
}
