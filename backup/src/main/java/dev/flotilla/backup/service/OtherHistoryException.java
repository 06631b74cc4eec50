package dev.flotilla.backup.service;

import java.io.IOException;

/** The cluster does not continue what the archive has of it. */
final class OtherHistoryException extends IOException {
  /** For {@code backup list} and the log. */
  static final String WENT_BACK = "the nodes' folders were put back from a copy";

  private static final long serialVersionUID = 1L;

  OtherHistoryException(int group) {
    super(WENT_BACK + ", for the log of group " + group + " is not the archived one");
  }
}
