package dev.flotilla.redis.view;

/**
 * Thrown when a command cannot continue without data that it has requested from its {@link
 * KeyView}. The command is rerun once the data has been loaded.
 */
public final class NotReadYet extends RunAborted {
  @SuppressWarnings("StaticAssignmentOfThrowable") // the instance has no stack trace or state
  public static final NotReadYet INSTANCE = new NotReadYet();

  private static final long serialVersionUID = 1;

  private NotReadYet() {
    super("not read yet");
  }
}
