package dev.flotilla.backup.plugins;

import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.security.cert.CertificateException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.apache.hc.client5.http.ConnectTimeoutException;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Classifies the errors of S3-compatible services, and translates them into exceptions with advice
 * for operators. Errors that callers handle specially become a {@link TargetException}.
 */
final class S3Failures {
  private static final int MAX_CAUSES = 16;

  /** Codes that are retryable despite a client error status. The SDK recognizes throttling. */
  private static final Set<String> TRANSIENT_CODES =
      Set.of(
          "RequestTimeout",
          "OperationAborted",
          "ConditionalRequestConflict",
          "BadDigest",
          "IncompleteBody",
          "RequestTimeoutException",
          "PriorRequestNotComplete",
          "LimitExceededException",
          "InternalError",
          "IDPCommunicationError");

  private S3Failures() {}

  /** Returns an empty string if the response has no error code, as when a proxy sent it. */
  static String code(AwsServiceException e) {
    return e.awsErrorDetails() == null
        ? ""
        : Objects.requireNonNullElse(e.awsErrorDetails().errorCode(), "");
  }

  private static String errorMessage(AwsServiceException e) {
    return e.awsErrorDetails() == null
        ? ""
        : Objects.requireNonNullElse(e.awsErrorDetails().errorMessage(), "");
  }

  private static boolean mentions(AwsServiceException e, String regex) {
    return (code(e) + " " + errorMessage(e))
        .toLowerCase(Locale.ROOT)
        .matches("(?s).*(" + regex + ").*");
  }

  /** Returns whether the credentials are valid but lack a permission. */
  static boolean isDenied(S3Exception e) {
    return e.statusCode() == 403 && code(e).matches("AccessDenied|Forbidden|") && !isFull(e);
  }

  /** Returns whether access was denied to the KMS key for server-side encryption. */
  static boolean concernsKms(S3Exception e) {
    return mentions(e, "perform: kms:");
  }

  /** Returns whether a precondition, object lock or retention policy protects the object. */
  static boolean isLocked(S3Exception e) {
    return e.statusCode() == 412
        || (e.statusCode() < 500
            && mentions(e, "objectlocked|retentionpolicynotmet|activehold|worm protected"));
  }

  private static boolean isFull(AwsServiceException e) {
    return e.statusCode() == 507
        || (!e.isThrottlingException()
            && mentions(e, "quotaexceeded|storagefull|storage cap exceeded"));
  }

  static String describe(AwsServiceException e) {
    String service = e instanceof S3Exception ? "the server" : "the token service";
    return code(e).isEmpty()
        ? service + " answers with status " + e.statusCode()
        : service + " answers " + code(e) + ": " + errorMessage(e).replaceFirst("\\.$", "");
  }

  /**
   * Translates an SDK exception.
   *
   * @param hasResponded whether the server has ever responded, which shows that its address is
   *     correct
   */
  static IOException of(RuntimeException failure, boolean hasResponded) {
    return causes(failure)
        .filter(AwsServiceException.class::isInstance)
        .findFirst()
        .map(response -> fromResponse((AwsServiceException) response, hasResponded))
        .orElseGet(() -> fromConnectionFailure(failure, hasResponded));
  }

  private static IOException fromResponse(AwsServiceException e, boolean hasResponded) {
    int status = e.statusCode();
    String message = describe(e);
    if (isFull(e)) {
      return new TargetException(Kind.FULL, message, e);
    }
    // A proxy may return a 404 without an error code while the server behind it restarts.
    if ((status >= 500 && status != 501)
        || status == 408
        || e.isThrottlingException()
        || TRANSIENT_CODES.contains(code(e))
        || (status == 404 && code(e).isEmpty() && hasResponded)) {
      return new TargetException(Kind.TRANSIENT, message, e);
    }
    if (e.isClockSkewException()) {
      // A retry may succeed, because the SDK signs the next attempt with the server's time.
      // NEVER_REACHED is the kind for a likely misconfiguration, which is retried only briefly.
      return new TargetException(Kind.NEVER_REACHED, message + ". Check this machine's clock", e);
    }
    if (status == 407) {
      return new IOException("the proxy asks for another user or password (status 407)", e);
    }
    return new IOException(message + advice(e).map(text -> ". " + text).orElse(""), e);
  }

  private static Optional<String> advice(AwsServiceException e) {
    if (!(e instanceof S3Exception)) {
      // STS uses some codes below for the web identity token, where the advice would be wrong.
      return Optional.empty();
    }
    if (mentions(e, "x-amz-server-side-encryption")) {
      return Optional.of("Set --s3-sse and --s3-sse-kms-key as the server demands");
    }
    return switch (code(e)) {
      case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
          Optional.of(
              e.awsErrorDetails()
                  .sdkHttpResponse()
                  .firstMatchingHeader("x-amz-bucket-region")
                  .map(region -> "Use --s3-region " + region)
                  .orElse("Check --s3-region and --s3-endpoint"));
      case "ExpiredToken", "TokenRefreshRequired", "InvalidToken" ->
          Optional.of(
              "Start the command again with new credentials and their AWS_SESSION_TOKEN. Only"
                  + " those of a role are renewed while it runs; see --s3-credentials");
      case "InvalidAccessKeyId" ->
          Optional.of("Check AWS_ACCESS_KEY_ID, and that --s3-endpoint names the key's provider");
      case "SignatureDoesNotMatch" ->
          Optional.of("Check AWS_SECRET_ACCESS_KEY, and that no proxy changes the requests");
      case "NoSuchBucket" -> Optional.of("Create the bucket, or check its name and --s3-endpoint");
      default -> Optional.empty();
    };
  }

  private static IOException fromConnectionFailure(RuntimeException failure, boolean hasResponded) {
    Throwable rootCause = causes(failure).toList().getLast();
    String message =
        rootCause instanceof UnknownHostException
            ? "unknown host " + rootCause.getMessage()
            : Objects.requireNonNullElse(
                rootCause.getMessage(), rootCause.getClass().getSimpleName());
    if (hasCause(failure, ApiCallAttemptTimeoutException.class)) {
      return new TargetException(Kind.TRANSIENT, "the server has stalled", failure);
    }
    if (hasCause(failure, CertificateException.class)) {
      return new IOException(
          "the server's certificate is not trusted: %s. Name the file of its authority in AWS_CA_BUNDLE"
              .formatted(message),
          failure);
    }
    if (hasCause(failure, FileSystemException.class)) {
      return new IOException("the file " + message + " cannot be read", failure);
    }
    if (hasCause(failure, RetryableException.class)) {
      return new TargetException(Kind.TRANSIENT, message, failure);
    }
    if (!hasCause(failure, IOException.class)) {
      return new IOException(message, failure);
    }
    boolean unreachable =
        hasCause(failure, UnknownHostException.class)
            || hasCause(failure, ConnectException.class)
            || hasCause(failure, ConnectTimeoutException.class)
            || hasCause(failure, NoRouteToHostException.class)
            || message.matches("(?is).*(connect timed out|unreachable).*")
            || (hasCause(failure, SSLException.class)
                && !hasCause(failure, SocketException.class)
                && !hasCause(failure, SocketTimeoutException.class));
    if (!unreachable && hasCause(failure, SocketTimeoutException.class)) {
      message = "the server takes the connection, but does not answer";
    }
    if (!hasResponded) {
      message += ". Check that the server runs, and --s3-endpoint, --s3-region and any proxy";
    }
    return new TargetException(
        unreachable && !hasResponded ? Kind.NEVER_REACHED : Kind.TRANSIENT, message, failure);
  }

  private static boolean hasCause(Throwable failure, Class<? extends Throwable> kind) {
    return causes(failure).anyMatch(kind::isInstance);
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }
}
