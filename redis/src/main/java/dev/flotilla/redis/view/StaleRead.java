package dev.flotilla.redis.view;

/**
 * Thrown when a page is absent, or does not have the stamp that its parent expects. The key has
 * then changed between two reads, so the optimistic transaction restarts.
 */
public final class StaleRead extends RunAborted {
  @SuppressWarnings("StaticAssignmentOfThrowable") // the instance has no stack trace or state
  public static final StaleRead INSTANCE = new StaleRead();

  private static final long serialVersionUID = 1;

  private StaleRead() {
    super("a part does not fit its key");
  }
}
