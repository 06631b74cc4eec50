package dev.flotilla.backup.restore;

import java.io.IOException;

/** The backup does not fit the cluster, or the cluster is not empty. No node was changed. */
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
