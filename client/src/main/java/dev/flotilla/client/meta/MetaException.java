package dev.flotilla.client.meta;

import dev.flotilla.client.routing.request.KvAnswer;

/** Thrown when the metadata group does not respond, or rejects a request as invalid. */
public final class MetaException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean outcomeUnknown;

  MetaException(KvAnswer.Failed failed) {
    this(failed.outcome().isUnknown(), failed.message());
  }

  public MetaException(boolean outcomeUnknown, String message) {
    super("meta: " + message);
    this.outcomeUnknown = outcomeUnknown;
  }

  /** Returns whether the transaction may have been applied, or may still be. */
  public boolean isOutcomeUnknown() {
    return outcomeUnknown;
  }
}
