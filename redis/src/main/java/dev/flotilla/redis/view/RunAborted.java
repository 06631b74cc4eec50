package dev.flotilla.redis.view;

/**
 * Aborts the current execution of a whole command, MULTI or script, and discards its writes. This
 * class extends {@link Error} so that a script's {@code pcall} cannot catch it. Only the engine may
 * catch it. {@link LimitExceeded} fails the command, and the other subclasses rerun it.
 */
public abstract sealed class RunAborted extends Error
    permits LimitExceeded, NeedsMoreTime, NotReadYet, StaleRead {
  private static final long serialVersionUID = 1;

  RunAborted(String message) {
    super(message, null, false, false);
  }
}
