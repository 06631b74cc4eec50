package dev.flotilla.client.connection;

import io.netty.handler.ssl.NotSslRecordException;
import java.util.Locale;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Describes the cause of a failed TLS connection, which libraries wrap in an "io exception". */
public final class TlsFailures {
  private TlsFailures() {}

  /** Returns a message for the user, or empty if the failure is not a TLS failure. */
  public static Optional<String> describe(@Nullable Throwable failure) {
    if (isPlainTextPeer(failure)) {
      return Optional.of("it does not speak TLS");
    }
    boolean tls = false;
    String detail = "";
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      tls |= cause instanceof SSLException;
      if (tls && cause.getMessage() != null) {
        detail = cause.getMessage();
      }
    }
    if (!tls) {
      return Optional.empty();
    }
    // A TLS alert comes from the peer. Any other failure comes from local verification.
    return Optional.of(
        detail.toLowerCase(Locale.ROOT).contains("alert")
            ? "it refuses this client's certificate, or its lack of one (" + detail + ")"
            : "its certificate is not trusted here (" + detail + ")");
  }

  /** Returns whether the peer responded to the handshake with something other than TLS. */
  public static boolean isPlainTextPeer(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      // The JDK has no exception class for this case, only the message "... plaintext connection?".
      if (cause instanceof NotSslRecordException
          || (cause instanceof SSLException
              && String.valueOf(cause.getMessage()).contains("plaintext"))) {
        return true;
      }
    }
    return false;
  }
}
