package dev.flotilla.backup.restore;

import java.io.IOException;

/** Thrown before any node is changed, if the cluster is not empty or does not fit the backup. */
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
