package dev.flotilla.control.backup;

/** Thrown if an attempt to take a cut fails. The attempt changed nothing and may be retried. */
public final class CutFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  CutFailedException(String reason) {
    super(reason, null, false, false);
  }
}
