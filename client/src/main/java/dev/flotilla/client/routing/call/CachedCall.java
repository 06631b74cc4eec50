package dev.flotilla.client.routing.call;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.expiry.TimeAhead;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Serves a single-key read from a balancer's cache, after a roll call. If the cache cannot serve
 * it, the read goes to the leader with the remaining time.
 */
final class CachedCall extends Lookup {
  /**
   * The shortest timeout for which the cache is used. Reads wait for a while before they give up on
   * a stalled roll call, and must then still have time to reach the leader.
   */
  private static final long MIN_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Router router;
  private final KvRequest.Read read;
  private final CallOptions options;
  private final long startNanos;
  private final CompletableFuture<KvAnswer> answer = new CompletableFuture<>();

  /** Enforces the timeout, which the roll calls could exceed over a slow link. */
  private final RouterEnvironment.Cancellable deadline;

  /** The options must have a non-zero timeout. */
  CachedCall(Router router, KvRequest.Read read, CallOptions options) {
    super(List.of(read.key()), /* atomic= */ true);
    this.router = router;
    this.read = read;
    this.options = options;
    this.startNanos = router.now();
    this.deadline = router.timer.after(options.timeoutNanos(), this::expire);
  }

  private void expire() {
    // No group has responded, so the group id and the term are 0.
    KvAnswer failure =
        KvAnswer.Failed.notApplied(
            0, 0, KvAnswer.FailureCode.TIMEOUT, "the group gave no answer in time");
    if (answer.complete(failure)) {
      router.events.finished(read.op(), failure, router.now() - startNanos);
    }
  }

  /** A lease read may not use the cache, because its caller does not want to await a majority. */
  static boolean isEligible(KvRequest.Read read, long timeoutNanos) {
    return read.message().hasGet()
        && read.consistency() == KvRequest.Consistency.LINEARIZABLE
        && !read.key().isEmpty()
        && timeoutNanos >= MIN_TIMEOUT_NANOS;
  }

  CompletableFuture<KvAnswer> start(ReadCaches caches) {
    caches.runOnLoop(cache -> {
      if (!cache.read(this)) {
        onFallback();
      }
    });
    return answer;
  }

  @Override
  protected void onFound() {
    deadline.cancel();
    if (answer.isDone()) {
      return;
    }
    KvAnswer result = answerOf(record(0), group(0), term(0));
    try {
      // This metric counts requests whose leader was known, not hits in the cache of values.
      router.events.leaderCacheHit(group(0));
      router.events.finished(read.op(), result, router.now() - startNanos);
    } finally {
      answer.complete(result);
    }
  }

  private KvAnswer answerOf(CachedRecord record, int group, long term) {
    if (!record.isPresent()) {
      return new KvAnswer.Absent(group, term);
    }
    // A Redis collection is an error, unless the caller handles all value types.
    if (record.type() != ValueType.VALUE_TYPE_STRING && !read.message().getKnowsTypes()) {
      return KvAnswer.Failed.wrongType(group, term, record.type());
    }
    ByteString value = record.value();
    return new KvAnswer.Found(
        group,
        term,
        record.revision(),
        Integer.compareUnsigned(value.size(), read.maxValueBytes()) <= 0 ? value : ByteString.EMPTY,
        value.size(),
        TimeAhead.toWallClock(record.expiresAtMillis(), aheadMillis(0)),
        wallMillis(),
        record.changeRevision());
  }

  @Override
  protected void onFallback() {
    deadline.cancel();
    if (answer.isDone()) {
      return;
    }
    var unused =
        router
            .executeAtLeader(read, options.remainingAfter(router.now() - startNanos))
            .thenAccept(answer::complete);
  }
}
