package dev.flotilla.control.backup;

/** An attempt has given no cut. It has changed nothing, and may be repeated. */
public final class VoidCutException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  VoidCutException(String why) {
    super(why, null, false, false);
  }
}
