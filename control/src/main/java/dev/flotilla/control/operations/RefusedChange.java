package dev.flotilla.control.operations;

/** Thrown if an administrative operation is rejected unapplied. The message is for the operator. */
public final class RefusedChange extends RuntimeException {
  private static final long serialVersionUID = 1;

  public enum Kind {
    /** The request is invalid regardless of the cluster's state. */
    INVALID,
    NOT_FOUND,
    /** The request conflicts with the cluster's current state. */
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
