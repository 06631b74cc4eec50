package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.GetState;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.range.RangePages;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Sends requests to one group: keyspace operations, and history reads for watches. Blocking calls
 * throw a {@link FlotillaException}.
 */
final class KeyspaceCalls {
  /** Pause after a request that failed at once. */
  private static final long RETRY_NANOS = 50_000_000L;

  /** Supported by both kv and mvcc groups. */
  private static final Query STATE =
      Query.newBuilder().setState(GetState.getDefaultInstance()).build();

  private static final String LEASE_ENDED = "the lease has ended";

  private final ClientRuntime cluster;
  private final CallOptions options;
  private final int group;

  KeyspaceCalls(ClientRuntime cluster, CallOptions options, int group) {
    this.cluster = cluster;
    this.options = options;
    this.group = group;
  }

  void after(long delayNanos, Runnable task) {
    cluster.after(delayNanos, task);
  }

  OpenLeases leases() {
    return cluster.leases;
  }

  static boolean isLeaseEnded(FlotillaException failure) {
    return LEASE_ENDED.equals(failure.getMessage());
  }

  /** Completes the future when the client is closed, at the latest. */
  void endWithClient(CompletableFuture<Void> end) {
    cluster.endWithClient(end);
  }

  /**
   * Whether the failure is temporary. If so, pauses briefly to avoid a busy retry loop. Returns
   * false when the thread is interrupted or the client is closed.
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
    return cluster.isClosed() || Thread.currentThread().isInterrupted();
  }

  CompletableFuture<MvccAnswer> submit(Command.Builder command) {
    return cluster.execute(new MvccRequest.Execute(group, command.build()), options);
  }

  /** Sends a query with a small answer, to be read linearizably. */
  CompletableFuture<MvccAnswer> submit(Query query) {
    return cluster.execute(
        new MvccRequest.Read(group, query, Consistency.LINEARIZABLE, 0, false), options);
  }

  /** Like {@link #submit(Query)}, and waits. */
  QueryResult query(Query query) {
    return read(query, Consistency.LINEARIZABLE, 0, false, options).result();
  }

  CommandResult execute(Command.Builder command) {
    CommandResult result =
        switch (cluster.await(new MvccRequest.Execute(group, command.build()), options)) {
          case MvccAnswer.Executed executed -> executed.result();
          case MvccAnswer answer -> throw unanswered(answer);
        };
    check(result.getStatus(), result.getMessage(), result.getCompactRevision());
    return result;
  }

  CommandResult commit(TxnRequest.Builder txn) {
    return execute(Command.newBuilder().setTxn(txn));
  }

  /** Sets a key and returns the keyspace's new revision. Lease 0 = none. */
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
      next = pages.add(read(query, Consistency.LINEARIZABLE, 0, true, options).result().getRange());
    }
    return pages.response();
  }

  /** Reads the current revision, linearizably. */
  long revision() {
    return read(STATE, Consistency.LINEARIZABLE, 0, false, options).result().getRevision();
  }

  /**
   * Waits until some replica has applied a log index.
   *
   * @return empty when there was no answer in time
   */
  Optional<MvccAnswer.Read> await(long minIndex, long timeoutNanos) {
    // Polls with the state query: its response is small, so many polls can wait at once.
    CallOptions limited =
        new CallOptions(Math.clamp(timeoutNanos, 1, options.timeoutNanos()), null);
    return attempt(() -> read(STATE, Consistency.STALE, minIndex, false, limited));
  }

  /**
   * Reads a page of the history from any replica that has applied a log index.
   *
   * @return empty when there was no answer in time
   */
  Optional<MvccAnswer.Read> events(ReadEvents.Builder events, long minIndex) {
    Query query = Query.newBuilder().setEvents(events).build();
    return attempt(() -> read(query, Consistency.STALE, minIndex, true, options));
  }

  private Optional<MvccAnswer.Read> attempt(Supplier<MvccAnswer.Read> read) {
    try {
      return Optional.of(read.get());
    } catch (NotAppliedException e) {
      if (mayRetry(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private MvccAnswer.Read read(
      Query query, Consistency consistency, long minIndex, boolean large, CallOptions limited) {
    MvccRequest request = new MvccRequest.Read(group, query, consistency, minIndex, large);
    return switch (cluster.await(request, limited)) {
      case MvccAnswer.Read read -> {
        QueryResult result = read.result();
        check(result.getStatus(), result.getMessage(), result.getCompactRevision());
        yield read;
      }
      case MvccAnswer answer -> throw unanswered(answer);
    };
  }

  private static void check(Status status, String message, long compactRevision) {
    String reason =
        switch (status) {
          case STATUS_OK -> "";
          case STATUS_LEASE_NOT_FOUND -> LEASE_ENDED;
          case STATUS_COMPACTED -> "the history before revision " + compactRevision + " is gone";
          default -> message.isEmpty() ? status.name() : message;
        };
    if (!reason.isEmpty()) {
      throw new NotAppliedException(Outcome.Reason.INVALID, reason);
    }
  }

  private static FlotillaException unanswered(MvccAnswer answer) {
    if (!(answer instanceof KvAnswer.Failed failed)) {
      throw new IllegalStateException("unexpected answer type: " + answer);
    }
    return failed.outcome().isUnknown()
        ? new UnknownOutcomeException(failed.message())
        : new NotAppliedException(Outcome.Reason.of(failed.code()), failed.message());
  }
}
