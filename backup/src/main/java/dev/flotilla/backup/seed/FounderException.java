package dev.flotilla.backup.seed;

import java.io.IOException;

/** A node did not answer, or refused a call. The message names it. */
public final class FounderException extends IOException {
  FounderException(String message, Throwable cause) {
    super(message, cause);
  }
}
