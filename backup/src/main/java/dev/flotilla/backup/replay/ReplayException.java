package dev.flotilla.backup.replay;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when replaying a log fails to reproduce the state that the replicas had. The message is
 * written for operators.
 */
public final class ReplayException extends IOException {
  ReplayException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
