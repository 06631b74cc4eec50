package dev.flotilla.backup.seed;

import java.io.IOException;

/** Thrown when a {@link SeedNode} is unresponsive or rejects a call. The message names the node. */
public final class SeedNodeException extends IOException {
  SeedNodeException(String message, Throwable cause) {
    super(message, cause);
  }
}
