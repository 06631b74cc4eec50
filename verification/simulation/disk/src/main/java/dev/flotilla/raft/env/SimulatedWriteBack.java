package dev.flotilla.raft.env;

/** The outcome of writing one dirty sector back to a simulated disk during a sync. */
public sealed interface SimulatedWriteBack {
  SimulatedWriteBack PERSISTED = new Persisted();
  SimulatedWriteBack LOST = new Lost();

  /** The sector is written correctly. */
  record Persisted() implements SimulatedWriteBack {}

  /** The disk reports success but keeps the old bytes. */
  record Lost() implements SimulatedWriteBack {}

  /**
   * The sector keeps its old bytes, and the new bytes go to the given file and position. They are
   * dropped if that position does not exist.
   */
  record Misdirected(String path, long position) implements SimulatedWriteBack {}
}
