package dev.flotilla.balancer.http;

import dev.flotilla.balancer.http.WebResponse.ResponseMeta;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * An error response to an HTTP request, usually sent as an RFC 9457 problem document. The {@code
 * outcome} tells the client whether the request had no effect or may have been applied. The
 * exception has no stack trace, because it is part of normal operation.
 */
public final class HttpProblem extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int status;
  private final String code;
  private final OutcomeCode outcome;
  private final boolean retryable;

  private final ResponseMeta meta;

  /** The index of the transaction's operation that caused the problem, or -1 if there is none. */
  private final int operationIndex;

  /** The remaining TTL of the key that caused the problem, or -1 if it has none or is unknown. */
  private final long expiresInMillis;

  public HttpProblem(
      int status,
      String code,
      OutcomeCode outcome,
      boolean retryable,
      ResponseMeta meta,
      String detail) {
    this(status, code, outcome, retryable, meta, detail, -1, -1);
  }

  private HttpProblem(
      int status,
      String code,
      OutcomeCode outcome,
      boolean retryable,
      ResponseMeta meta,
      String detail,
      int operationIndex,
      long expiresInMillis) {
    super(detail, null, false, false);
    this.status = status;
    this.code = code;
    this.outcome = outcome;
    this.retryable = retryable;
    this.meta = meta;
    this.operationIndex = operationIndex;
    this.expiresInMillis = expiresInMillis;
  }

  /** Returns a copy that names one operation of a transaction in the JSON field "op". */
  public HttpProblem ofOperation(int index, String newDetail) {
    return new HttpProblem(
        status, code, outcome, retryable, meta, newDetail, index, expiresInMillis);
  }

  /** Returns a copy that tells the key's remaining TTL, if there is one. */
  public HttpProblem withRemainingTtl(OptionalLong millis) {
    return new HttpProblem(
        status, code, outcome, retryable, meta, detail(), operationIndex, millis.orElse(-1));
  }

  OptionalLong remainingTtl() {
    return expiresInMillis < 0 ? OptionalLong.empty() : OptionalLong.of(expiresInMillis);
  }

  /** Returns the problem for a request rejected before any group. A retry would fail too. */
  public static HttpProblem refused(int status, String code, String detail) {
    return new HttpProblem(
        status, code, OutcomeCode.NOT_APPLIED, /* retryable= */ false, ResponseMeta.NONE, detail);
  }

  /** Returns the problem that a handler has thrown, or logs its failure as an internal error. */
  static HttpProblem of(@Nullable Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (cause instanceof HttpProblem problem) {
      return problem;
    }
    LoggerFactory.getLogger(HttpConnection.class).error("a request failed unexpectedly", cause);
    return internal(ResponseMeta.NONE, "an unexpected error happened");
  }

  public static HttpProblem badRequest(String detail) {
    return refused(400, "BAD_REQUEST", detail);
  }

  /** Returns the problem for missing or invalid credentials. */
  public static HttpProblem unauthenticated(String detail) {
    return refused(401, "UNAUTHENTICATED", detail);
  }

  public static HttpProblem notFound(String detail) {
    return refused(404, "NOT_FOUND", detail);
  }

  public static HttpProblem noSuchPath() {
    return refused(404, "NO_SUCH_PATH", "nothing is served here");
  }

  public static HttpProblem methodNotAllowed(String method) {
    return refused(405, "METHOD_NOT_ALLOWED", "this path does not take " + method);
  }

  public static HttpProblem conflict(String detail) {
    return refused(409, "CONFLICT", detail);
  }

  public static HttpProblem tooLarge(String detail) {
    return refused(413, "TOO_LARGE", detail);
  }

  public static HttpProblem overloaded(String detail) {
    return new HttpProblem(
        429,
        "OVERLOADED",
        OutcomeCode.NOT_APPLIED,
        /* retryable= */ true,
        ResponseMeta.NONE,
        detail);
  }

  /** Returns the problem for an unavailable dependency: no effect, and a retry may succeed. */
  public static HttpProblem unavailable(String detail) {
    return new HttpProblem(
        503,
        "UNAVAILABLE",
        OutcomeCode.NOT_APPLIED,
        /* retryable= */ true,
        ResponseMeta.NONE,
        detail);
  }

  /** Returns the problem for an internal error, which indicates a bug. */
  public static HttpProblem internal(ResponseMeta meta, String detail) {
    return new HttpProblem(
        500, "INTERNAL", OutcomeCode.UNKNOWN, /* retryable= */ false, meta, detail);
  }

  /** Returns the problem for a request that got no response, and so may have taken effect. */
  public static HttpProblem outcomeUnknown(String detail) {
    return new HttpProblem(
        503, "UNAVAILABLE", OutcomeCode.UNKNOWN, /* retryable= */ true, ResponseMeta.NONE, detail);
  }

  public int status() {
    return status;
  }

  public String code() {
    return code;
  }

  public OutcomeCode outcome() {
    return outcome;
  }

  public boolean retryable() {
    return retryable;
  }

  public ResponseMeta meta() {
    return meta;
  }

  public String detail() {
    return String.valueOf(getMessage());
  }

  ObjectNode document() {
    ObjectNode document =
        JsonBody.object()
            .put("type", "about:blank")
            .put("title", title())
            .put("status", status)
            .put("detail", detail())
            .put("code", code)
            .put("outcome", outcome.text())
            .put("retryable", retryable)
            .put("group", meta.group().equals(ResponseMeta.NO_GROUP) ? null : meta.group());
    remainingTtl().ifPresent(millis -> document.put("expires_in_millis", millis));
    return operationIndex < 0 ? document : document.put("op", operationIndex);
  }

  private String title() {
    return switch (status) {
      // Netty uses the reason phrases from before RFC 9110 for these two statuses.
      case 413 -> "Content Too Large";
      case 414 -> "URI Too Long";
      default -> HttpResponseStatus.valueOf(status).reasonPhrase();
    };
  }
}
