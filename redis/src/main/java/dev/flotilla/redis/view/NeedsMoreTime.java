package dev.flotilla.redis.view;

/** The job has done more than it may where it runs. It starts again on another thread. */
public final class NeedsMoreTime extends RunAborted {
  @SuppressWarnings("StaticAssignmentOfThrowable") // It has no stack trace and no state.
  public static final NeedsMoreTime INSTANCE = new NeedsMoreTime();

  private static final long serialVersionUID = 1;

  private NeedsMoreTime() {
    super("needs more time");
  }
}
