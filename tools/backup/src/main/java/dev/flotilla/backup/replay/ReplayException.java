package dev.flotilla.backup.replay;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when a replay fails to reproduce the replicas' state. The message is for operators. */
public final class ReplayException extends IOException {
  ReplayException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
