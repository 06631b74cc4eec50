package dev.flotilla.balancer.exchange;

import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.client.exchange.AnswerFormat;
import dev.flotilla.client.exchange.CallFormat;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.TraceParent;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.CommandId;
import dev.flotilla.proto.exchange.v1.Description;
import dev.flotilla.range.KeyInterval;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Executes single calls of an exchange. */
record ExchangeCalls(
    KvService service, MergingScan lists, ExchangeKeyspaces keyspaces, ExchangeWatches watches) {

  /**
   * Revisions count per slot, so a restored one raises those of other users' keys too. This limit
   * leaves them room below 2^53.
   */
  private static final long MAX_RESTORED_REVISION = 1L << 52;

  /** Bounds the waits that the router does not: those for memory and for a position. */
  private static final long MAX_CALL_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The user who calls; empty without one. */
  static String user(Permit permit) {
    Principal principal = permit.caller().principal();
    return principal == null ? "" : principal.user();
  }

  static CompletableFuture<Answer.Builder> refuse(FailureCode code, String message) {
    return CompletableFuture.completedFuture(AnswerFormat.refusal(code, message));
  }

  /** Runs a read when there is memory for a page of its answer. */
  static CompletableFuture<Answer.Builder> withPage(
      Permit permit,
      CallDeadline deadline,
      Function<CallOptions, CompletableFuture<Answer.Builder>> read) {
    return permit
        .reserve(KvRequest.Scan.MAX_PAGE_BYTES, deadline.left().timeoutNanos())
        .thenCompose(reserved ->
            reserved
                ? read.apply(deadline.left())
                : refuse(FailureCode.OVERLOADED, "there is no memory for a page"));
  }

  /**
   * @param elapsedNanos since its request arrived
   */
  CompletableFuture<Answer.Builder> execute(Call call, Permit permit, long elapsedNanos) {
    long leftNanos = TimeUnit.MILLISECONDS.toNanos(call.getTimeoutMillis()) - elapsedNanos;
    if (leftNanos <= 0) {
      return refuse(FailureCode.TIMEOUT, "the balancer had no time left for the request");
    }
    if (!call.getTraceparent().isEmpty()) {
      permit.attach(TraceParent.of(call.getTraceparent(), call.getTracestate()));
    }
    CallOptions options = new CallOptions(Math.min(leftNanos, MAX_CALL_NANOS), null);
    try {
      return switch (call.getOpCase()) {
        case DESCRIBE -> CompletableFuture.completedFuture(describe(permit));
        case POSITION -> watches.position(call.getPosition(), permit, options);
        case BEGIN_DELETION -> beginDeletion(CallFormat.keys(call.getBeginDeletion()), permit);
        case WATCH -> refuse(FailureCode.BAD_REQUEST, "a watch needs a request of its own");
        case KEYSPACE_COMMAND ->
            keyspaces.execute(call.getKeyspaceCommand(), permit, numbered(options, call, permit));
        case KEYSPACE_QUERY ->
            keyspaces.read(call.getKeyspaceQuery(), CallFormat.consistency(call), permit, options);
        default -> {
          KvRequest request = CallFormat.request(call);
          yield execute(
              call, request, permit, request.command() ? numbered(options, call, permit) : options);
        }
      };
    } catch (IllegalArgumentException e) {
      return refuse(FailureCode.BAD_REQUEST, String.valueOf(e.getMessage()));
    }
  }

  private static CompletableFuture<Answer.Builder> beginDeletion(KeyInterval keys, Permit permit) {
    // A caller who may not read the keys gets the refusal from its first scan.
    KvAnswer.Failed refused =
        permit.permissions().mayRead(keys) ? permit.beginDelete(keys, true) : null;
    return refused == null
        ? CompletableFuture.completedFuture(Answer.newBuilder())
        : refuse(refused.code(), refused.message());
  }

  private Answer.Builder describe(Permit permit) {
    return Answer.newBuilder()
        .setDescription(
            Description.newBuilder()
                .setLayout(service.layout().toProto())
                .setUser(user(permit))
                .setWatchesNames(true));
  }

  private CompletableFuture<Answer.Builder> execute(
      Call call, KvRequest request, Permit permit, CallOptions options) {
    return switch (request) {
      case KvRequest.Read get -> answer(permit.lookUp(get, options));
      case KvRequest.Scan scan ->
          withPage(
              permit,
              CallDeadline.startNow(options),
              left ->
                  permit
                      .list(lists, scan, left)
                      .thenApply(page -> AnswerFormat.ofScan(call.getScan(), page)));
      case KvRequest.Write write
          when write.message().getPut().getRestoredRevision() > MAX_RESTORED_REVISION
              && !permit.permissions().mayWrite(KeyInterval.ALL) ->
          refuse(
              FailureCode.FORBIDDEN,
              "permission denied: a revision above 2^52 needs the right to write all keys");
      case KvRequest.Write write ->
          permit.execute(write, options).thenApply(answer -> AnswerFormat.ofWrite(write, answer));
      case KvRequest.Txn txn -> answer(permit.execute(txn, options));
      case KvRequest.Probe _, KvRequest.Sizes _, KvRequest.Count _, KvRequest.DueKeys _ ->
          throw new IllegalArgumentException("an exchange has no " + request.op());
    };
  }

  private static CompletableFuture<Answer.Builder> answer(CompletableFuture<KvAnswer> answer) {
    return answer.thenApply(AnswerFormat::ofKeys);
  }

  /**
   * Scopes the client id by user, like {@code X-Client-Id}, so that nobody can use up another
   * user's numbers or read their results.
   *
   * @throws IllegalArgumentException when the call has no valid id
   */
  private static CallOptions numbered(CallOptions options, Call call, Permit permit) {
    CommandId id = call.getId();
    long high = id.getClientIdHigh();
    long low = id.getClientIdLow();
    if (high == 0 && low == 0) {
      throw new IllegalArgumentException("a command needs a client id");
    }
    String user = user(permit);
    return new CallOptions(
        options.timeoutNanos(),
        user.isEmpty()
            ? new CallerIdentity(high, low, id.getSeq(), id.getAckedBelow())
            : CallerIdentity.of(
                user + "\nexchange " + new UUID(high, low), id.getSeq(), id.getAckedBelow()));
  }
}
