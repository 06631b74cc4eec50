package dev.flotilla.balancer.api;

import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Determines a key's remaining TTL in milliseconds after an operation. The result of a write does
 * not include the key's expiry time. So if a write specifies a TTL but may have left the old one in
 * place, as when its condition fails, a follow-up read fetches the expiry time.
 */
final class RemainingTtl {
  static final long MAX_READ_NANOS = TimeUnit.SECONDS.toNanos(1);

  private RemainingTtl() {}

  /** Returns the key's remaining TTL, or empty if the key does not expire. */
  static OptionalLong of(KvAnswer.Found found) {
    return found.expiresAtMillis() == 0
        ? OptionalLong.empty()
        : OptionalLong.of(Math.max(0, found.expiresAtMillis() - found.clockMillis()));
  }

  /**
   * Returns the remaining TTL once the operation has completed. If the follow-up read fails, the
   * result is empty, because the operation's own response must still reach the HTTP client.
   *
   * @param permit executes the read with that client's permissions
   * @param options the operation's options, whose timeout also covers the read
   */
  static CompletableFuture<OptionalLong> after(
      KvRequest operation,
      CompletableFuture<KvAnswer> pendingAnswer,
      Permit permit,
      CallOptions options) {
    long endNanos = System.nanoTime() + options.timeoutNanos();
    return pendingAnswer.thenCompose(answer ->
        after(
            operation,
            answer,
            permit,
            options.timeoutNanos() == 0 ? MAX_READ_NANOS : endNanos - System.nanoTime()));
  }

  private static CompletableFuture<OptionalLong> after(
      KvRequest operation, KvAnswer answer, Permit permit, long timeoutNanos) {
    if (!(operation instanceof KvRequest.Write write) || ttlMillis(write.message()) == 0) {
      return CompletableFuture.completedFuture(
          answer instanceof KvAnswer.Found found ? of(found) : OptionalLong.empty());
    }
    // ADD increments a counter, and applies its TTL only if it creates the key. OutOfBounds means
    // that the counter would have left its allowed range.
    boolean added = answer instanceof KvAnswer.Written && write.message().hasAdd();
    if (added && answer instanceof KvAnswer.Written written && !written.existed()) {
      return CompletableFuture.completedFuture(OptionalLong.of(ttlMillis(write.message())));
    }
    boolean failedOnExistingKey =
        (answer instanceof KvAnswer.OutOfBounds refused && refused.revision() != 0)
            || (answer instanceof KvAnswer.ConditionFailed failed && failed.revision() != 0);
    if (!(added || failedOnExistingKey) || timeoutNanos <= 0) {
      return CompletableFuture.completedFuture(OptionalLong.empty());
    }
    return permit
        .readExpiry(write, new CallOptions(Math.min(timeoutNanos, MAX_READ_NANOS), null))
        .thenApply(read ->
            switch (read) {
              case KvAnswer.Found found -> of(found);
              case KvAnswer.Absent _ -> OptionalLong.of(0); // expired or deleted since the write
              default -> OptionalLong.empty();
            });
  }

  /**
   * Returns the TTL that the command specifies, or 0 if there is none. {@code TOUCH} changes only a
   * key's TTL.
   */
  static long ttlMillis(Command command) {
    return switch (command.getOpCase()) {
      case ADD -> command.getAdd().getTtlMillis();
      case PUT -> command.getPut().getTtlMillis();
      case TOUCH -> command.getTouch().getTtlMillis();
      default -> 0;
    };
  }
}
