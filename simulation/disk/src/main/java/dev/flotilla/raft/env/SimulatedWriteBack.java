package dev.flotilla.raft.env;

/** What a simulated disk does with a sector that a sync writes back. */
public sealed interface SimulatedWriteBack {
  SimulatedWriteBack LANDS = new Lands();
  SimulatedWriteBack LOST = new Lost();

  /** The sector is written correctly. */
  record Lands() implements SimulatedWriteBack {}

  /** The disk reports success but keeps the old bytes. */
  record Lost() implements SimulatedWriteBack {}

  /**
   * The sector keeps its old bytes, and the new bytes go to the given file and position. They are
   * dropped if that position does not exist.
   */
  record Misdirected(String path, long position) implements SimulatedWriteBack {}
}
