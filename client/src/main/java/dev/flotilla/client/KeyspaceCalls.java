package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.client.history.HistoryReader.Cursor;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangePages;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends the requests for one keyspace (an etcd-compatible MVCC store in one Raft group), including
 * the history reads of its watches. Blocking calls throw a {@link FlotillaException} on failure.
 */
final class KeyspaceCalls {
  /** The delay before a failed request is retried. */
  private static final long RETRY_NANOS = 50_000_000L;

  private final ClientRuntime runtime;

  private final CallOptions options;
  private final int group;

  KeyspaceCalls(ClientRuntime runtime, CallOptions options, int group) {
    this.runtime = runtime;
    this.options = options;
    this.group = group;
  }

  void after(long delayNanos, Runnable task) {
    runtime.after(delayNanos, task);
  }

  /** Returns the client's leases, which are revoked when the client closes. */
  <L extends Lock> L addHeld(String name, L lock) {
    return runtime.heldLocks.add(group, name, lock);
  }

  void checkNotHeld(String name) {
    runtime.heldLocks.checkNotHeld(group, name);
  }

  LocalWaiters.Place joinWaiters(ByteString lock, long createRevision) {
    return runtime.lockWaiters.join(group, lock, createRevision);
  }

  /** Returns these calls with a timeout that is no longer than the given one. */
  KeyspaceCalls within(long timeoutNanos) {
    CallOptions shorter = new CallOptions(Math.min(timeoutNanos, options.timeoutNanos()), null);
    return new KeyspaceCalls(runtime, shorter, group);
  }

  OpenLeases leases() {
    return runtime.leases;
  }

  static boolean isLeaseEnded(FlotillaException failure) {
    return failure instanceof NotAppliedException refusal
        && refusal.code() == Outcome.Code.LEASE_ENDED;
  }

  /** Completes the future when the client closes, unless the future is already done. */
  void completeOnClose(CompletableFuture<Void> end) {
    runtime.completeOnClose(end);
  }

  /**
   * Returns whether the failure is temporary. If so, pauses briefly to avoid a busy retry loop.
   * Returns false when the thread is interrupted or the client is closed.
   */
  boolean mayRetry(FlotillaException failure) {
    boolean temporary =
        !(failure instanceof NotAppliedException refused)
            || refused.reason() == Outcome.Reason.UNAVAILABLE;
    if (temporary && !isStopped()) {
      LockSupport.parkNanos(this, RETRY_NANOS);
    }
    return temporary && !isStopped();
  }

  private boolean isStopped() {
    return runtime.isClosed() || Thread.currentThread().isInterrupted();
  }

  CompletableFuture<MvccAnswer> submit(Command.Builder command) {
    return runtime.execute(new MvccRequest.Execute(group, command.build()), options);
  }

  /** Sends a linearizable query whose response is expected to be small. */
  CompletableFuture<MvccAnswer> submit(Query query) {
    return runtime.execute(
        new MvccRequest.Read(group, query, Consistency.LINEARIZABLE, 0, /* large= */ false),
        options);
  }

  /** Like {@link #submit(Query)}, but waits for the result. */
  QueryResult query(Query query) {
    return read(query, /* largeResponse= */ false).result();
  }

  CommandResult execute(Command.Builder command) {
    CommandResult result =
        switch (runtime.await(new MvccRequest.Execute(group, command.build()), options)) {
          case MvccAnswer.Executed executed -> executed.result();
          case MvccAnswer answer -> throw toException(answer);
        };
    checkStatus(result.getStatus(), result.getMessage(), result.getCompactRevision());
    return result;
  }

  CommandResult commit(TxnRequest.Builder txn) {
    return execute(Command.newBuilder().setTxn(txn));
  }

  /** Sets a key and returns the keyspace's new revision. A lease id of 0 attaches no lease. */
  long put(ByteString key, String value, long lease) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key).setValue(Utf8.of(value));
    RequestOp.Builder operation = RequestOp.newBuilder().setRequestPut(put.setLease(lease));
    return commit(TxnRequest.newBuilder().addSuccess(operation)).getRevision();
  }

  /** Reads all pages of a range, linearizably. */
  RangeResponse range(RangeRequest range) {
    RangePages pages = new RangePages(range);
    for (Optional<RangeRequest> next = Optional.of(pages.first()); next.isPresent(); ) {
      Query query = Query.newBuilder().setRange(next.get()).build();
      next = pages.add(read(query, /* largeResponse= */ true).result().getRange());
    }
    return pages.response();
  }

  /** Reads the current revision, linearizably. */
  long revision() {
    return read(HistoryReader.REVISION_RANGE_QUERY, /* largeResponse= */ false)
        .result()
        .getRevision();
  }

  /**
   * Reads the next events of the history, without previous values. If the cursor is up to date,
   * first waits for new events.
   *
   * @return empty when there was no answer in time
   */
  Optional<HistoryReader.Batch> history(Cursor from, KeyInterval keys, long waitNanos) {
    HistoryReader reader = new HistoryReader(runtime::execute, group, options);
    CallOptions wait = new CallOptions(Math.clamp(waitNanos, 1, options.timeoutNanos()), null);
    HistoryReader.Result result =
        runtime.awaitSteps(
            () -> reader.next(from, keys, /* withPrevious= */ false, wait),
            message ->
                new HistoryReader.Unanswered(
                    KvAnswer.Failed.unanswered(
                        group, 0, FailureCode.TIMEOUT, /* isWrite= */ false, message)));
    return switch (result) {
      case HistoryReader.Batch batch -> Optional.of(batch);
      case HistoryReader.Compacted compacted ->
          throw new ChangesLostException(compactedMessage(compacted.oldest().next()));
      case HistoryReader.Unanswered none -> {
        FlotillaException failure = toException(none.failure());
        if (!mayRetry(failure)) {
          throw failure;
        }
        yield Optional.empty();
      }
    };
  }

  private static String compactedMessage(long oldest) {
    return "the history before revision " + oldest + " is gone";
  }

  private MvccAnswer.Read read(Query query, boolean largeResponse) {
    MvccRequest request =
        new MvccRequest.Read(group, query, Consistency.LINEARIZABLE, 0, largeResponse);
    return switch (runtime.await(request, options)) {
      case MvccAnswer.Read read -> {
        QueryResult result = read.result();
        checkStatus(result.getStatus(), result.getMessage(), result.getCompactRevision());
        yield read;
      }
      case MvccAnswer answer -> throw toException(answer);
    };
  }

  private static void checkStatus(Status status, String message, long compactRevision) {
    String reason =
        switch (status) {
          case STATUS_OK -> "";
          case STATUS_LEASE_NOT_FOUND ->
              throw new NotAppliedException(
                  Outcome.Reason.INVALID, "the lease has ended", Outcome.Code.LEASE_ENDED);
          case STATUS_COMPACTED -> compactedMessage(compactRevision);
          default -> message.isEmpty() ? status.name() : message;
        };
    if (!reason.isEmpty()) {
      throw new NotAppliedException(Outcome.Reason.INVALID, reason);
    }
  }

  static FlotillaException toException(MvccAnswer answer) {
    if (!(answer instanceof KvAnswer.Failed failed)) {
      throw new IllegalStateException("unexpected answer type: " + answer);
    }
    return failed.outcome().isUnknown()
        ? new UnknownOutcomeException(failed.message())
        : new NotAppliedException(KeyResults.notApplied(failed));
  }
}
