package dev.flotilla.kv.engine;

import dev.flotilla.raft.fsm.StateStorageException;

/** Thrown if the engine's disk has failed or its files are corrupt. The node must stop (H30). */
public final class EngineException extends StateStorageException {
  private static final long serialVersionUID = 1L;

  public EngineException(String message, Throwable cause) {
    super(message, cause instanceof EngineException engine && engine.isDamage(), cause);
  }

  public EngineException(String message) {
    super(message, /* damage= */ false);
  }

  private EngineException(String message, boolean isCorruption, Throwable cause) {
    super(message, isCorruption, cause);
  }

  private EngineException(String message, boolean isCorruption) {
    super(message, isCorruption);
  }

  /** Returns an exception that reports corrupt stored data. */
  static EngineException damaged(String message) {
    return new EngineException(message, /* isCorruption= */ true);
  }

  static EngineException damaged(String message, Throwable cause) {
    return new EngineException(message, /* isCorruption= */ true, cause);
  }
}
