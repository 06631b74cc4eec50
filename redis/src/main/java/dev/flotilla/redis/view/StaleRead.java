package dev.flotilla.redis.view;

/**
 * A part is absent or does not fit its parent, so the key has changed between two reads. The batch
 * starts again, as after a conflict.
 */
public final class StaleRead extends RunAborted {
  @SuppressWarnings("StaticAssignmentOfThrowable") // It has no stack trace and no state.
  public static final StaleRead INSTANCE = new StaleRead();

  private static final long serialVersionUID = 1;

  private StaleRead() {
    super("a part does not fit its key");
  }
}
