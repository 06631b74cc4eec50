package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;

/** Checks that precede an operator's changes. */
final class Changes {
  private Changes() {}

  static void requireAudit(Gate gate) {
    if (gate.audit().refuses()) {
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
}
