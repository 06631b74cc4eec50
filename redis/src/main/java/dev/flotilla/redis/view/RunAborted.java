package dev.flotilla.redis.view;

/**
 * Ends a whole command, MULTI or script without effect. It is an {@link Error} so that a script's
 * {@code pcall} cannot catch it. Only the engine catches it.
 */
public abstract sealed class RunAborted extends Error
    permits LimitExceeded, NeedsMoreTime, NotReadYet, StaleRead {
  private static final long serialVersionUID = 1;

  RunAborted(String message) {
    super(message, null, false, false);
  }
}
