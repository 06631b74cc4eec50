package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.WebResponse;
import io.grpc.Status;
import io.netty.handler.codec.http.HttpResponseStatus;
import tools.jackson.databind.node.ObjectNode;

/** Formats errors in the same way as etcd's JSON gateway. */
final class JsonErrors {
  private JsonErrors() {}

  static WebResponse response(Status status) {
    return response(httpStatus(status.getCode()), status);
  }

  private static WebResponse response(int httpStatus, Status status) {
    String text = text(status);
    return WebResponse.json(
        httpStatus,
        JsonBody.object()
            .put("error", text)
            .put("message", text)
            .put("code", status.getCode().value()));
  }

  /** Returns the JSON error of a server-streaming call. */
  static ObjectNode streamError(Status status) {
    int httpStatus = httpStatus(status.getCode());
    ObjectNode error = JsonBody.object();
    error
        .putObject("error")
        .put("grpc_code", status.getCode().value())
        .put("http_code", httpStatus)
        .put("message", text(status))
        .put("http_status", HttpResponseStatus.valueOf(httpStatus).reasonPhrase());
    return error;
  }

  static WebResponse streamResponse(Status status) {
    return WebResponse.json(httpStatus(status.getCode()), streamError(status));
  }

  /** Converts an error raised by the HTTP server. */
  static WebResponse of(HttpProblem problem) {
    return switch (problem.status()) {
      case 404, 405 -> WebResponse.text(problem.status(), problem.detail() + "\n");
      // On this error, clients that have a password log in again.
      case 401 ->
          response(Status.UNAUTHENTICATED.withDescription("etcdserver: invalid auth token"));
      case 413 -> response(Status.RESOURCE_EXHAUSTED.withDescription(problem.detail()));
      default -> response(problem.status(), status(problem).withDescription(problem.detail()));
    };
  }

  private static Status status(HttpProblem problem) {
    return switch (problem.status()) {
      case 403 -> Status.PERMISSION_DENIED;
      case 408 -> Status.DEADLINE_EXCEEDED;
      case 429 -> Status.RESOURCE_EXHAUSTED;
      case 500 -> Status.INTERNAL;
      case 503 -> Status.UNAVAILABLE;
      default -> Status.INVALID_ARGUMENT;
    };
  }

  private static String text(Status status) {
    String text = status.getDescription();
    return text == null ? status.getCode().name() : text;
  }

  private static int httpStatus(Status.Code code) {
    return switch (code) {
      case OK -> 200;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case CANCELLED -> 408;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }
}
