package dev.flotilla.backup.service;

import java.io.IOException;

/**
 * Thrown when a group's log has diverged from its archived log, because the nodes' data directories
 * were rolled back to a copy.
 */
final class DivergedHistoryException extends IOException {
  /** The reason that {@code backup list} and the service's log show for a rollback. */
  static final String ROLLBACK_REASON = "the nodes' folders were put back from a copy";

  private static final long serialVersionUID = 1L;

  DivergedHistoryException(int group) {
    super(ROLLBACK_REASON + ", for the log of group " + group + " is not the archived one");
  }
}
