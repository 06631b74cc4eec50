package dev.flotilla.control.operations;

/** An operation that cannot finish. Nothing was changed. The message is one or two sentences. */
public final class RefusedChange extends RuntimeException {
  private static final long serialVersionUID = 1;

  public enum Kind {
    /** The request is wrong in any cluster. */
    INVALID,
    NOT_FOUND,
    /** The cluster's state forbids it. */
    CONFLICT
  }

  private final Kind kind;

  RefusedChange(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  static RefusedChange invalid(String message) {
    return new RefusedChange(Kind.INVALID, message);
  }

  public static RefusedChange notFound(String message) {
    return new RefusedChange(Kind.NOT_FOUND, message);
  }

  public static RefusedChange conflict(String message) {
    return new RefusedChange(Kind.CONFLICT, message);
  }

  public Kind kind() {
    return kind;
  }
}
