package dev.flotilla.redis.view;

/**
 * Thrown when a part of a key (a separately stored B+tree page) is absent, or does not have the
 * version that its parent page expects. The key has then changed between two reads, so the
 * optimistic transaction that made them restarts.
 */
public final class StaleRead extends RunAborted {
  @SuppressWarnings("StaticAssignmentOfThrowable") // the instance has no stack trace or state
  public static final StaleRead INSTANCE = new StaleRead();

  private static final long serialVersionUID = 1;

  private StaleRead() {
    super("a part does not fit its key");
  }
}
