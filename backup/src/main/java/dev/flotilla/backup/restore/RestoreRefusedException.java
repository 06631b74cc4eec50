package dev.flotilla.backup.restore;

import java.io.IOException;

/**
 * Thrown when the backup is incompatible with the cluster, or the cluster is not empty. No node has
 * been changed.
 */
public final class RestoreRefusedException extends IOException {
  private final String advice;

  public RestoreRefusedException(String message, String advice) {
    super(message);
    this.advice = advice;
  }

  public String advice() {
    return advice;
  }
}
