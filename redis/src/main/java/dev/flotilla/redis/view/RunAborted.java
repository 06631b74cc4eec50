package dev.flotilla.redis.view;

/**
 * Aborts the current execution of a whole command, MULTI or script, and discards its writes. This
 * class extends {@link Error} so that a script's {@code pcall} cannot catch it. Only the engine
 * that executes commands may catch it.
 *
 * <p>{@link LimitExceeded} fails the command. The other subclasses rerun it: on a thread for longer
 * work ({@link NeedsMoreTime}), after fetching data ({@link NotReadYet}), or because a key changed
 * between two reads ({@link StaleRead}).
 */
public abstract sealed class RunAborted extends Error
    permits LimitExceeded, NeedsMoreTime, NotReadYet, StaleRead {
  private static final long serialVersionUID = 1;

  RunAborted(String message) {
    super(message, null, false, false);
  }
}
