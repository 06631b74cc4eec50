package dev.flotilla.client.connection;

import io.netty.handler.ssl.NotSslRecordException;
import java.util.Locale;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Names the cause of a failed TLS connection, which libraries hide below "io exception". */
public final class TlsFailures {
  private TlsFailures() {}

  /** Empty when the failure is not one of TLS. */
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
    // An alert comes from the other side. Any other failure is this side's own check.
    return Optional.of(
        detail.toLowerCase(Locale.ROOT).contains("alert")
            ? "it refuses this client's certificate, or its lack of one (" + detail + ")"
            : "its certificate is not trusted here (" + detail + ")");
  }

  /** Whether the other side answered a handshake with something else. */
  public static boolean isPlainTextPeer(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      // The JDK has no class for this, only the message "... plaintext connection?".
      if (cause instanceof NotSslRecordException
          || (cause instanceof SSLException
              && String.valueOf(cause.getMessage()).contains("plaintext"))) {
        return true;
      }
    }
    return false;
  }
}
