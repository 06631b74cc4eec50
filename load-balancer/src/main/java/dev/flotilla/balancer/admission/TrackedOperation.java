package dev.flotilla.balancer.admission;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.load.CallerProtocol;
import dev.flotilla.balancer.load.OperationOutcome;
import dev.flotilla.balancer.load.OperationRecord;
import dev.flotilla.balancer.load.TimeSpent;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.KeyRangeAccess;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tracks an HTTP or etcd operation while it runs, and reports it to the load statistics and the
 * slow log when it ends. An instance is used by one thread at a time.
 */
public final class TrackedOperation implements OperationRecord {
  private final Permit permit;
  private final CallerProtocol protocol;
  private final String command;
  private final boolean writes;
  private final long startNanos = System.nanoTime();
  private final PhaseTimer timer;

  /** The id of the keys' etcd group, or {@code SHARDED}, or {@code SHARDED_RANGE} for a range. */
  private int keyspace = SHARDED;

  private List<ByteString> keys = List.of();
  private long receivedBytes;
  private boolean wantsValue;
  private long sentBytes;
  private OperationOutcome outcome = OperationOutcome.OK;
  private String error = "";
  private long endNanos;

  /** Starts timing an operation, with its batch's timer, or null if it is sent alone. */
  TrackedOperation(
      Permit permit,
      CallerProtocol protocol,
      String command,
      boolean writes,
      @Nullable PhaseTimer shared) {
    this.permit = permit;
    this.protocol = protocol;
    this.command = command;
    this.writes = writes;
    this.timer =
        shared != null
            ? shared
            : new PhaseTimer(writes ? LatencyPhase.COMMITTING : LatencyPhase.READING, startNanos);
  }

  static TrackedOperation of(Permit permit, KvRequest request, @Nullable PhaseTimer shared) {
    Op op = request.op();
    TrackedOperation operation =
        new TrackedOperation(permit, CallerProtocol.HTTP, op.text(), request.isWrite(), shared);
    operation.wantsValue = request instanceof KvRequest.Read read && read.maxValueBytes() > 0;
    return switch (request) {
      case KvRequest.SingleKey singleKey ->
          operation.withKeys(
              SHARDED,
              List.of(singleKey.key()),
              singleKey.key().size() + (long) singleKey.valueBytes());
      case KvRequest.Txn txn ->
          operation.withKeys(
              SHARDED, txn.ops().stream().map(TrackedOperation::keyOf).toList(), txn.bytes());
      case KvRequest.Scan scan ->
          operation.withKeys(
              SHARDED_RANGE, List.of(scan.range().start()), scan.range().start().size());
      // The remaining requests record no keys.
      case KvRequest.WriteProbe _,
          KvRequest.Pinning _,
          KvRequest.PinnedRead _,
          KvRequest.RevisionRaise _,
          KvRequest.Sizes _,
          KvRequest.Count _,
          KvRequest.ExpiredFieldKeys _ ->
          operation;
    };
  }

  static TrackedOperation of(Permit permit, MvccRequest request) {
    RequiredAccess access = RequiredAccess.of(request);
    boolean writes = request instanceof MvccRequest.Execute;
    long bytes =
        switch (request) {
          case MvccRequest.Execute execute -> execute.command().getSerializedSize();
          case MvccRequest.Read read -> read.query().getSerializedSize();
        };
    return new TrackedOperation(
            permit, CallerProtocol.HTTP, "keyspace_" + access.name(), writes, null)
        .withKeys(request.group(), distinctKeys(access.uses()), bytes);
  }

  /** Returns the keys that a transaction compares or accesses in either branch. */
  public static List<KeyRangeAccess> usesOf(TxnRequest txn) {
    List<KeyRangeAccess> uses = new ArrayList<>();
    RequiredAccess.addKeyUses(txn, uses);
    return uses;
  }

  /** Returns the distinct keys, with each range represented by its start. */
  public static List<ByteString> distinctKeys(List<KeyRangeAccess> uses) {
    return uses.stream().map(use -> use.keys().start()).distinct().toList();
  }

  private static ByteString keyOf(Command op) {
    return CommandOperation.of(op).key(op);
  }

  /** Sets the operation's {@link #keyspace}, keys and request size. */
  public TrackedOperation withKeys(int keyspaceId, List<ByteString> names, long bytes) {
    keyspace = keyspaceId;
    keys = names;
    receivedBytes = bytes;
    return this;
  }

  /** Returns options that add the time spent waiting for groups to this operation's timer. */
  public CallOptions withTimer(CallOptions options) {
    return new CallOptions(options.timeoutNanos(), options.identity(), timer);
  }

  /** Returns a future that records the operation and then completes with the response. */
  CompletableFuture<KvAnswer> endWith(CompletableFuture<KvAnswer> answer) {
    return answer.thenApply(response -> {
      end(response);
      return response;
    });
  }

  /** Records the operation with the outcome of the cluster's response. */
  public void end(KvAnswer answer) {
    KvAnswer cause = answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
    if (cause instanceof KvAnswer.Failed failed) {
      fail(failed.code());
    } else {
      end(OperationOutcome.OK, "", bytesOf(answer));
    }
  }

  /** Records that the operation was admitted but failed. */
  public void fail(FailureCode code) {
    boolean isServerFault = code.retryable() || code == FailureCode.INTERNAL;
    end(isServerFault ? OperationOutcome.FAILED : OperationOutcome.REJECTED, code.name(), 0);
  }

  /** Records the operation with the given outcome and error code, which may be empty. */
  public void end(OperationOutcome result, String code, long answerBytes) {
    outcome = result;
    error = code;
    sentBytes = answerBytes;
    endNanos = System.nanoTime();
    permit.recorder().record(this);
  }

  /** Records that admission control rejected the operation, and returns the rejection. */
  public CompletableFuture<KvAnswer> refuse(KvAnswer refusal) {
    KvAnswer cause = refusal instanceof KvAnswer.OpFailed failed ? failed.cause() : refusal;
    end(
        OperationOutcome.REJECTED,
        cause instanceof KvAnswer.Failed failed ? failed.code().name() : "",
        0);
    return CompletableFuture.completedFuture(refusal);
  }

  /**
   * Returns the payload size of a response. A value that was too large for the response counts too,
   * because the HTTP batch API fetches it with a second read.
   */
  private long bytesOf(KvAnswer answer) {
    return switch (answer) {
      case KvAnswer.Found found -> wantsValue ? found.valueBytes() : 0;
      case KvAnswer.WrittenWithValue returned -> returned.value().size();
      case KvAnswer.Committed committed -> committed.valueBytes();
      case KvAnswer.Keys page ->
          page.keys().stream().mapToLong(TrackedOperation::listedBytes).sum();
      default -> 0;
    };
  }

  private static long listedBytes(KvAnswer.Key key) {
    ByteString value = key.value();
    return key.name().size() + (value == null ? 0L : value.size());
  }

  @Override
  public CallerProtocol protocol() {
    return protocol;
  }

  @Override
  public String command() {
    return command;
  }

  @Override
  public boolean writes() {
    return writes;
  }

  @Override
  public @Nullable String user() {
    Principal principal = permit.caller().principal();
    return principal == null ? null : principal.user();
  }

  @Override
  public String address() {
    return permit.caller().address();
  }

  @Override
  public int keyspace() {
    return keyspace;
  }

  @Override
  public int keyCount() {
    return keys.size();
  }

  @Override
  public ByteString key(int index) {
    return keys.get(index);
  }

  @Override
  public long receivedBytes() {
    return receivedBytes;
  }

  @Override
  public long sentBytes() {
    return sentBytes;
  }

  @Override
  public OperationOutcome outcome() {
    return outcome;
  }

  @Override
  public String error() {
    return error;
  }

  @Override
  public long endNanos() {
    return endNanos;
  }

  @Override
  public long nanos() {
    return endNanos - startNanos + permit.clientWait().memoryNanos;
  }

  @Override
  public TimeSpent timeSpent() {
    return TimeSpent.of(timer, nanos(), endNanos);
  }

  /** Returns the request's opaque context, such as its trace context. */
  @Override
  public @Nullable Object context() {
    return permit.context();
  }
}
