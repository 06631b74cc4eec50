package dev.flotilla.redis.view;

/**
 * Thrown when a command, MULTI or script does too much work for a thread that is meant for short
 * tasks, such as an event loop. The work is then restarted on a thread for longer tasks.
 */
public final class NeedsMoreTime extends RunAborted {
  @SuppressWarnings("StaticAssignmentOfThrowable") // the instance has no stack trace or state
  public static final NeedsMoreTime INSTANCE = new NeedsMoreTime();

  private static final long serialVersionUID = 1;

  private NeedsMoreTime() {
    super("needs more time");
  }
}
