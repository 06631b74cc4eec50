package dev.flotilla.mvcc;

import dev.flotilla.proto.mvcc.v1.Status;

/** Aborts a command or query. The state machine catches it and rolls back the changes. */
final class RefusedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Status status;

  RefusedException(Status status) {
    this(status, "");
  }

  RefusedException(Status status, String message) {
    // No stack trace is needed, because a rejection is a normal response.
    super(message, null, false, false);
    this.status = status;
  }

  Status status() {
    return status;
  }
}
