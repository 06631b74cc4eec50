package dev.flotilla.backup.seed;

import java.io.IOException;

/**
 * Thrown when a node that is to receive a seed (a group's initial state) is unresponsive or rejects
 * a call. The message names the node.
 */
public final class FounderException extends IOException {
  FounderException(String message, Throwable cause) {
    super(message, cause);
  }
}
