package dev.flotilla.redis.view;

/**
 * Thrown when a command, MULTI or script exceeds the work budget of its current thread, so that it
 * is restarted on a thread for longer tasks.
 */
public final class NeedsMoreTime extends RunAborted {
  @SuppressWarnings("StaticAssignmentOfThrowable") // the instance has no stack trace or state
  public static final NeedsMoreTime INSTANCE = new NeedsMoreTime();

  private static final long serialVersionUID = 1;

  private NeedsMoreTime() {
    super("needs more time");
  }
}
