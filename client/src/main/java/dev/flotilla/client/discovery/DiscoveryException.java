package dev.flotilla.client.discovery;

import java.net.ConnectException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Signals that no cluster was found. The message lists each address with its failure. */
public final class DiscoveryException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The reason for a timeout. Any other failure of the same address takes precedence. */
  static final String NO_ANSWER = "no answer in time";

  private final boolean otherCluster;

  DiscoveryException(String message) {
    this(message, /* otherCluster= */ false);
  }

  DiscoveryException(String message, boolean otherCluster) {
    super(message);
    this.otherCluster = otherCluster;
  }

  /** Returns whether an address belongs to a different cluster than the expected one. */
  boolean isOtherCluster() {
    return otherCluster;
  }

  /** Returns whether the connection was refused or the host name is unknown. */
  static boolean isRefusedConnection(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ConnectException || cause instanceof UnknownHostException) {
        return true;
      }
    }
    return false;
  }
}
