package dev.flotilla.control.source;

import dev.flotilla.common.net.Backoff;
import dev.flotilla.control.source.SourceException.Reason;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/** Retries a backup's gRPC call with backoff until it succeeds, fails permanently or times out. */
final class SourceRetries {
  private static final Duration INITIAL_BACKOFF = Duration.ofMillis(50);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

  interface Call<T> {
    /** Makes one attempt. The attempts are numbered from 0. */
    T run(int attempt) throws SourceException, InterruptedException;
  }

  private SourceRetries() {}

  /**
   * Runs the call, retrying until the timeout. {@code purpose} completes the message "Cannot ...".
   */
  static <T> T run(String purpose, Duration retryTimeout, Call<T> call) throws SourceException {
    long endNanos = System.nanoTime() + retryTimeout.toNanos();
    Backoff backoff =
        new Backoff(INITIAL_BACKOFF.toNanos(), MAX_BACKOFF.toNanos(), ThreadLocalRandom.current());
    try {
      for (int attempt = 0; ; attempt++) {
        try {
          return call.run(attempt);
        } catch (StatusRuntimeException e) {
          Optional<Reason> permanentFailure = permanentFailure(e.getStatus());
          if (permanentFailure.isPresent() || System.nanoTime() - endNanos >= 0) {
            throw new SourceException(
                permanentFailure.orElse(Reason.UNAVAILABLE),
                "Cannot " + purpose + ": " + describe(e.getStatus()) + ".");
          }
        }
        Thread.sleep(Duration.ofNanos(backoff.nextNanos()));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SourceException(Reason.UNAVAILABLE, "Cannot " + purpose + ": interrupted.");
    }
  }

  static StatusRuntimeException unavailable(String description) {
    return Status.UNAVAILABLE.withDescription(description).asRuntimeException();
  }

  /** Returns the reason if the status is a permanent failure, or empty if a retry may succeed. */
  private static Optional<Reason> permanentFailure(Status status) {
    return switch (status.getCode()) {
      case PERMISSION_DENIED,
          UNAUTHENTICATED,
          FAILED_PRECONDITION,
          INVALID_ARGUMENT,
          UNIMPLEMENTED ->
          Optional.of(Reason.REFUSED);
      case OUT_OF_RANGE -> Optional.of(Reason.COMPACTED);
      case NOT_FOUND -> Optional.of(Reason.CHECKPOINT_LOST);
      case ALREADY_EXISTS -> Optional.of(Reason.LEASE_TAKEN);
      case ABORTED -> Optional.of(Reason.LEASE_LOST);
      default -> Optional.empty();
    };
  }

  private static String describe(Status status) {
    return switch (status.getCode()) {
      case UNIMPLEMENTED ->
          "a node runs a release without backups; upgrade all, then run flotilla upgrade finalize";
      case DEADLINE_EXCEEDED -> "a node does not answer";
      default -> String.valueOf(status.getDescription());
    };
  }
}
