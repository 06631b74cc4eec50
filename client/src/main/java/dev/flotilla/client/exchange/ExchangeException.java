package dev.flotilla.client.exchange;

import dev.flotilla.client.routing.request.KvAnswer.FailureCode;

/** An exchange failed as a whole. Has no stack trace, because it is part of normal operation. */
final class ExchangeException extends Exception {
  private static final long serialVersionUID = 1L;

  final FailureCode code;

  /** Whether the balancer may have executed calls that it has not answered. */
  final boolean unknown;

  ExchangeException(FailureCode code, boolean unknown, String message) {
    super(message, null, false, false);
    this.code = code;
    this.unknown = unknown;
  }

  String reason() {
    return String.valueOf(getMessage());
  }
}
