package dev.flotilla.raft;

/** A callback that is invoked once if the node fails and cannot continue. */
@FunctionalInterface
public interface FatalHandler {
  /** Handles the failure. The process's exit code is 70 for a disk failure, and 1 otherwise. */
  void fatal(int exitCode, String reason, Throwable cause);
}
