package dev.flotilla.redis.view;

/** The command cannot go on without something that it has asked the view for. It runs again. */
public final class NotReadYet extends RunAborted {
  @SuppressWarnings("StaticAssignmentOfThrowable") // It has no stack trace and no state.
  public static final NotReadYet INSTANCE = new NotReadYet();

  private static final long serialVersionUID = 1;

  private NotReadYet() {
    super("not read yet");
  }
}
