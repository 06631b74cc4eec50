package dev.flotilla.raft.log;

/**
 * The executor for the write-ahead log's slow file operations: zero-filling the next segment and
 * deleting old ones. An implementation must run every task, one at a time and in order, and must
 * outlive the log. Its thread must never be interrupted, because an interrupt closes file channels
 * (hazard H38 in docs/internals/hazards.md).
 */
@FunctionalInterface
public interface BackgroundWork {
  /** Runs tasks immediately on the caller's thread, for simulations, tests and tools. */
  BackgroundWork INLINE = Runnable::run;

  void submit(Runnable task);

  /** Called by a task to leave the disk to others for a few milliseconds. May return at once. */
  default void pause() {}

  /**
   * Called by the log's writer on a full disk. Waits for a moment and returns true, or returns
   * false if nobody can free space meanwhile.
   */
  default boolean awaitSpace() {
    return false;
  }

  /** Submits a task that may be delayed for as long as no ordinary task waits behind it. */
  default void submitDeletion(Runnable task) {
    submit(task);
  }
}
