package dev.flotilla.control.source;

import dev.flotilla.control.source.SourceException.Reason;
import dev.flotilla.net.Backoff;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/** Repeats a call with growing pauses, until it succeeds, is refused, or its time is up. */
final class SourceRetries {
  private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

  interface Call<T> {
    /**
     * @param attempt from 0
     */
    T run(int attempt) throws SourceException, InterruptedException;
  }

  private SourceRetries() {}

  /**
   * @param purpose completes "Cannot ..."
   * @param patience after which no further attempt starts
   */
  static <T> T run(String purpose, Duration patience, Call<T> call) throws SourceException {
    long endNanos = System.nanoTime() + patience.toNanos();
    Backoff pauses =
        new Backoff(FIRST_PAUSE.toNanos(), LONGEST_PAUSE.toNanos(), ThreadLocalRandom.current());
    try {
      for (int attempt = 0; ; attempt++) {
        try {
          return call.run(attempt);
        } catch (StatusRuntimeException e) {
          Optional<Reason> refusal = refusal(e.getStatus());
          if (refusal.isPresent() || System.nanoTime() - endNanos >= 0) {
            throw new SourceException(
                refusal.orElse(Reason.UNAVAILABLE),
                "Cannot " + purpose + ": " + describe(e.getStatus()) + ".");
          }
        }
        Thread.sleep(Duration.ofNanos(pauses.nextNanos()));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SourceException(Reason.UNAVAILABLE, "Cannot " + purpose + ": interrupted.");
    }
  }

  static StatusRuntimeException unavailable(String why) {
    return Status.UNAVAILABLE.withDescription(why).asRuntimeException();
  }

  /** Empty when another attempt may succeed. */
  private static Optional<Reason> refusal(Status status) {
    return switch (status.getCode()) {
      case PERMISSION_DENIED, FAILED_PRECONDITION, INVALID_ARGUMENT, UNIMPLEMENTED ->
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
