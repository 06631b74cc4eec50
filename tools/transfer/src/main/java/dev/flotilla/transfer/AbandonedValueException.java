package dev.flotilla.transfer;

/**
 * Thrown when a {@link KeySource} cannot finish a value after emitting some of its elements. The
 * copy continues, because the source has either reported the reason or will return the key again.
 */
public final class AbandonedValueException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public AbandonedValueException() {
    super(null, null, false, false);
  }
}
