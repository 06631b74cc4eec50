package dev.flotilla.client.discovery;

import java.net.ConnectException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Signals that no cluster was found. The message lists each address with its failure. */
public final class DiscoveryException extends Exception {
  private static final long serialVersionUID = 1L;

  enum Kind {
    /** The address gave no answer in time. Any other failure of the same address says more. */
    TIMEOUT,
    /** The address belongs to a different cluster than the expected one. */
    OTHER_CLUSTER,
    /** The cluster refuses a client without credentials. */
    NEEDS_LOGIN,
    OTHER
  }

  final Kind kind;

  DiscoveryException(String message) {
    this(message, Kind.OTHER);
  }

  DiscoveryException(String message, Kind kind) {
    super(message);
    this.kind = kind;
  }

  static DiscoveryException timedOut() {
    return new DiscoveryException("no answer in time", Kind.TIMEOUT);
  }

  boolean isOtherCluster() {
    return kind == Kind.OTHER_CLUSTER;
  }

  public boolean needsLogin() {
    return kind == Kind.NEEDS_LOGIN;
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
