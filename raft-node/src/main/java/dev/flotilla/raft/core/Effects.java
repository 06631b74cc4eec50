package dev.flotilla.raft.core;

/** Receives the {@link Effect}s of {@link RaftCore#step} in order. */
@FunctionalInterface
public interface Effects {
  void emit(Effect effect);
}
