package dev.flotilla.raft.core;

/**
 * Receives the outputs of {@link RaftCore#step}, such as messages to send and entries to store, in
 * order.
 */
@FunctionalInterface
public interface Effects {
  void emit(Effect effect);
}
