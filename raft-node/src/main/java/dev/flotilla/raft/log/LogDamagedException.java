package dev.flotilla.raft.log;

import java.io.IOException;

/**
 * Thrown when the write-ahead log is corrupt beyond a torn last write, so that acknowledged entries
 * or votes may be lost.
 */
public final class LogDamagedException extends IOException {
  private static final long serialVersionUID = 1L;

  public LogDamagedException(String message) {
    super(message);
  }

  public LogDamagedException(String message, Throwable cause) {
    super(message, cause);
  }

  static LogDamagedException at(String path, long offset, String what) {
    return new LogDamagedException(path + " at byte " + offset + ": " + what);
  }
}
