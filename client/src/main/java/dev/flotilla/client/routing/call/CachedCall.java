package dev.flotilla.client.routing.call;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Serves a single-key read from a balancer's cache, after a roll call (the balancer's
 * ReadIndex-style quorum check, which confirms the leader and returns the invalidated keys). If the
 * cache cannot serve it, the read goes to the leader with the remaining time.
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

  /**
   * Creates a call.
   *
   * @param router sends the read to its group's leader if the cache cannot serve it
   * @param options the call's options, with a non-zero timeout
   */
  CachedCall(Router router, KvRequest.Read read, CallOptions options) {
    // A lookup of one key, whose index is 0. The cache later calls onFound() or onFallback().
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

  /**
   * Returns whether a read may use the cache. A lease read may not, because its caller wants to
   * wait only for the leader and not for a majority.
   */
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
      // This metric counts requests whose leader was already known, not hits in the cache of
      // values.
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
    // A Redis collection is an error, unless the caller has declared that it handles all value
    // types.
    if (record.type() != ValueType.VALUE_TYPE_STRING && !read.message().getKnowsTypes()) {
      return KvAnswer.Failed.wrongType(group, term, record.type());
    }
    ByteString value = record.value();
    // groupMillis is the group's current time, to which expiry times refer. The revision is that of
    // the value, while the change revision also covers expiry changes.
    return new KvAnswer.Found(
        group,
        term,
        record.revision(),
        Integer.compareUnsigned(value.size(), read.maxValueBytes()) <= 0 ? value : ByteString.EMPTY,
        value.size(),
        record.expiresAtMillis(),
        groupMillis(),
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
