package dev.flotilla.backup.replay;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A replay does not give the state that the replicas had. The message is for operators. */
public final class ReplayException extends IOException {
  ReplayException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
