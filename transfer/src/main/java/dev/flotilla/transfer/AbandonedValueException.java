package dev.flotilla.transfer;

/**
 * A source has given up a value after passing on some of its elements. The source has reported why,
 * or will return the key again, so the copy goes on.
 */
public final class AbandonedValueException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public AbandonedValueException() {
    super(null, null, false, false);
  }
}
