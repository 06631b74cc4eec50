package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.Found;
import dev.flotilla.common.admission.AdmissionQueue;
import java.util.concurrent.CompletableFuture;

/**
 * Reads values of any size. The first read returns a small value, or only the size of a large one.
 * A large value is read again after memory has been reserved for it.
 */
public final class ValueReader {
  private final KvService service;
  private final RouterEnvironment.Ticker ticker;

  /** The memory for one call's values. The code that supplies the quota must release it. */
  @FunctionalInterface
  public interface MemoryQuota {
    MemoryQuota UNLIMITED = (bytes, timeoutNanos) -> CompletableFuture.completedFuture(true);

    /** Reserves more memory. Completes normally within the timeout, with whether that succeeded. */
    CompletableFuture<Boolean> reserve(int bytes, long timeoutNanos);
  }

  public ValueReader(KvService service, RouterEnvironment.Ticker ticker) {
    this.service = service;
    this.ticker = ticker;
  }

  /**
   * Reads a value that may be larger than the request allows. A {@link Found} answer is always
   * {@linkplain Found#complete complete}: it has the value, and not just its size.
   *
   * @param get the read, whose {@code maxValueBytes} is the size that needs no reservation
   */
  public CompletableFuture<KvAnswer> read(
      KvRequest.Read get, CallOptions options, MemoryQuota quota) {
    long startNanos = ticker.nanoTime();
    return service
        .execute(get, options)
        .thenCompose(answer ->
            answer instanceof Found found && !found.complete()
                ? new LargeRead(get, options, quota, startNanos).reserveAndRead(found)
                : CompletableFuture.completedFuture(answer));
  }

  /** Reads a value that an earlier read, with the answer {@code previous}, found too large. */
  public CompletableFuture<KvAnswer> readLarge(
      KvRequest.Read get, Found previous, CallOptions options, MemoryQuota quota) {
    return new LargeRead(get, options, quota, ticker.nanoTime()).reserveAndRead(previous);
  }

  /**
   * Executes a transaction. A read-only transaction whose values turn out to be large is read
   * again, after memory for the largest possible answer has been reserved.
   */
  public CompletableFuture<KvAnswer> transact(
      KvRequest.Txn txn, CallOptions options, MemoryQuota quota) {
    if (txn.maxValueBytes() <= KvRequest.SMALL_RESPONSE_BYTES) {
      return service.execute(txn, options);
    }
    long startNanos = ticker.nanoTime();
    KvRequest.Txn small = txn.withMaxValueBytes(KvRequest.SMALL_RESPONSE_BYTES);
    return service
        .execute(small, options)
        .thenCompose(answer -> {
          if (!small.needsHigherLimit(answer)) {
            return CompletableFuture.completedFuture(answer);
          }
          Call call = new Call(options, quota, startNanos);
          return call.reserve(txn.maxValueBytes())
              .thenCompose(reserved ->
                  reserved
                      ? service.execute(txn, call.remaining())
                      : CompletableFuture.completedFuture(
                          KvAnswer.Failed.notApplied(
                              answer.group(),
                              answer.term(),
                              FailureCode.OVERLOADED,
                              "there is no memory for the values of the snapshot")));
        });
  }

  /** The time and memory of one call. The default timeout excludes the first wait for memory. */
  private final class Call {
    private final CallOptions options;
    private final MemoryQuota quota;
    private long startNanos;
    private boolean holdsMemory;

    Call(CallOptions options, MemoryQuota quota, long startNanos) {
      this.options = options;
      this.quota = quota;
      this.startNanos = startNanos;
    }

    CallOptions remaining() {
      return options.remainingAfter(ticker.nanoTime() - startNanos);
    }

    CompletableFuture<Boolean> reserve(int bytes) {
      // Calls that hold memory may be waiting for each other, so they get no extra time.
      boolean isPatient = options.timeoutNanos() == 0 && !holdsMemory;
      long sinceNanos = ticker.nanoTime();
      CompletableFuture<Boolean> granted =
          quota.reserve(
              bytes, isPatient ? AdmissionQueue.MAX_WAIT_NANOS : remaining().timeoutNanos());
      return granted.thenApply(reserved -> {
        holdsMemory |= reserved;
        startNanos += isPatient ? ticker.nanoTime() - sinceNanos : 0;
        return reserved;
      });
    }
  }

  private final class LargeRead {
    private final KvRequest.Read get;
    private final Call call;
    private int reservedBytes;

    LargeRead(KvRequest.Read get, CallOptions options, MemoryQuota quota, long startNanos) {
      this.get = get;
      this.call = new Call(options, quota, startNanos);
    }

    /** Reserves memory and rereads until the value fits, because it may have grown meanwhile. */
    CompletableFuture<KvAnswer> reserveAndRead(Found previous) {
      return call.reserve(previous.valueBytes() - reservedBytes)
          .thenCompose(reserved -> {
            if (!reserved) {
              return failed(
                  previous,
                  FailureCode.OVERLOADED,
                  "there is no memory for the value of " + previous.valueBytes() + " bytes");
            }
            reservedBytes = previous.valueBytes();
            CallOptions left = call.remaining();
            if (left.timeoutNanos() <= 1) {
              return failed(
                  previous,
                  FailureCode.TIMEOUT,
                  "no time was left to read the value of " + previous.valueBytes() + " bytes");
            }
            return service
                .execute(get.withMaxValueBytes(reservedBytes), left)
                .thenCompose(answer ->
                    answer instanceof Found found && !found.complete()
                        ? reserveAndRead(found)
                        : CompletableFuture.completedFuture(answer));
          });
    }

    private static CompletableFuture<KvAnswer> failed(
        Found previous, FailureCode code, String message) {
      return CompletableFuture.completedFuture(
          KvAnswer.Failed.notApplied(previous.group(), previous.term(), code, message));
    }
  }
}
