package dev.flotilla.common.net;

import dev.flotilla.common.text.Failures;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Why a connection to a server failed although the server may be running. The constants are ordered
 * from the most specific.
 */
public enum ConnectFailure {
  UNKNOWN_HOST("has a host name that does not resolve"),
  EXPIRED("has a certificate that has expired"),
  NOT_YET_VALID("has a certificate that is not valid yet"),
  REVOKED("has a certificate that is revoked"),
  WRONG_ADDRESS("has a certificate for another address"),
  NO_TLS("does not use TLS"),
  UNTRUSTED("has a certificate of another authority or cluster"),
  OWN_EXPIRED("rejects the certificate used here, which has expired"),
  OWN_REJECTED("rejects the certificate used here");

  private final String text;

  ConnectFailure(String text) {
    this.text = text;
  }

  /** Returns the predicate of a sentence whose subject is the server. */
  public String text() {
    return text;
  }

  /** Classifies an exception. Returns empty for a refused, broken or timed-out connection. */
  public static Optional<ConnectFailure> of(Throwable failure) {
    return Failures.causes(failure)
        // BoringSSL attaches the result of the certificate check as a suppressed exception.
        .flatMap(cause -> Stream.concat(Stream.of(cause), Stream.of(cause.getSuppressed())))
        .flatMap(Failures::causes)
        .flatMap(cause -> classify(cause).stream())
        .min(Comparator.naturalOrder());
  }

  /** The JDK and BoringSSL tell several of these failures apart only by their messages. */
  private static Optional<ConnectFailure> classify(Throwable cause) {
    String message = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
    if (cause instanceof UnknownHostException || cause instanceof UnresolvedAddressException) {
      return Optional.of(UNKNOWN_HOST);
    }
    if (cause instanceof CertificateExpiredException) {
      return Optional.of(EXPIRED);
    }
    if (cause instanceof CertificateNotYetValidException) {
      return Optional.of(NOT_YET_VALID);
    }
    if (cause instanceof CertificateException) {
      return Optional.of(
          message.contains("is revoked")
              ? REVOKED
              : message.matches("(no (subject alternative|name matching)|illegal given domain).*")
                  ? WRONG_ADDRESS
                  : UNTRUSTED);
    }
    if (!(cause instanceof SSLException)) {
      return Optional.empty();
    }
    if (message.contains("pkix path")) {
      return Optional.of(UNTRUSTED);
    }
    if (message.matches("(?s).*(not an ssl|unrecognized ssl|wrong_version_number).*")) {
      return Optional.of(NO_TLS);
    }
    return message.matches("(?s).*alert.*(certificate|unknown_ca|decrypt_error).*")
        ? Optional.of(OWN_REJECTED)
        : Optional.empty();
  }
}
