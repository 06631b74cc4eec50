package dev.flotilla.client.exchange;

import dev.flotilla.client.routing.request.KvAnswer.FailureCode;

/**
 * Signals that an exchange with a balancer failed, with all its unanswered calls. The exception has
 * no stack trace, because such failures are part of normal operation.
 */
final class ExchangeException extends Exception {
  private static final long serialVersionUID = 1L;

  final FailureCode code;

  /** Whether the balancer may have executed calls that it has not answered. */
  final boolean outcomeUnknown;

  ExchangeException(FailureCode code, boolean outcomeUnknown, String message) {
    super(message, null, false, false);
    this.code = code;
    this.outcomeUnknown = outcomeUnknown;
  }

  String reason() {
    return String.valueOf(getMessage());
  }
}
