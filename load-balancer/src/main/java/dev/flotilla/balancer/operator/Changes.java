package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.operations.RefusedChange;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Helpers for the controllers that change the cluster: precondition checks, and waiting for a
 * change while mapping its failures to HTTP errors.
 */
final class Changes {
  private Changes() {}

  static void requireWritableAuditLog(AdmissionControl admission) {
    if (admission.audit().mustRejectActions()) {
      throw HttpProblem.unavailable("the audit log cannot be written");
    }
  }

  /** Prevents cross-site request forgery: HTML forms cannot send this content type. */
  static void requireJson(WebRequest request) {
    String type = request.header("Content-Type");
    if (type == null || !type.split(";", 2)[0].strip().equalsIgnoreCase(WebResponse.JSON)) {
      throw HttpProblem.refused(415, "BAD_REQUEST", "the body must be " + WebResponse.JSON);
    }
  }

  static <T> T await(CompletableFuture<T> future) {
    var _ = KvCalls.await(future.handle((_, _) -> true));
    try {
      return future.join();
    } catch (CompletionException e) {
      throw switch (e.getCause()) {
        case RefusedChange refused -> problem(refused);
        case MetaException meta when meta.isOutcomeUnknown() ->
            HttpProblem.outcomeUnknown(String.valueOf(meta.getMessage()));
        case MetaException meta -> HttpProblem.unavailable(String.valueOf(meta.getMessage()));
        case null, default -> e;
      };
    }
  }

  private static HttpProblem problem(RefusedChange refused) {
    String reason = String.valueOf(refused.getMessage());
    return switch (refused.kind()) {
      case INVALID -> HttpProblem.badRequest(reason);
      case NOT_FOUND -> HttpProblem.notFound(reason);
      case CONFLICT -> HttpProblem.conflict(reason);
    };
  }
}
