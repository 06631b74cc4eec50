package dev.flotilla.client.exchange;

import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.CommandId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One call with all its attempts. It is unknown when some attempt is unknown and none is answered
 * with a result: a later refusal is valid for its own attempt only. Reads are never unknown.
 */
final class PendingCall {
  final CompletableFuture<Answer> answer = new CompletableFuture<>();
  final boolean command;
  final long deadlineNanos;
  final int bytes;
  private final Call call;

  /** Null for a query, and until a command has its number. */
  @Nullable CallerIdentity identity;

  /** Whether the number is of the queue's session, and not the caller's own. */
  boolean numberedHere;

  boolean inFlight;
  int attempts;
  private boolean maybeApplied;
  private String user = "";
  private FailureCode code = FailureCode.TIMEOUT;
  private String reason = "the request could not be sent in time";

  /** The operation of a transaction that the last attempt failed at; -1 = none. */
  private int failedOp = -1;

  PendingCall(Call call, boolean command, @Nullable CallerIdentity identity, long deadlineNanos) {
    this.call = call;
    this.command = command;
    this.identity = command ? identity : null;
    this.deadlineNanos = deadlineNanos;
    this.bytes = call.getSerializedSize();
  }

  /** The next attempt. */
  Call send(long nowNanos) {
    inFlight = true;
    attempts++;
    long leftMillis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - nowNanos));
    Call.Builder attempt = call.toBuilder().setTimeoutMillis((int) leftMillis);
    if (identity != null) {
      attempt.setId(
          CommandId.newBuilder()
              .setClientIdHigh(identity.clientHigh())
              .setClientIdLow(identity.clientLow())
              .setSeq(identity.seq())
              .setAckedBelow(identity.ackedBelow()));
    }
    return attempt.build();
  }

  void attemptFailed(FailureCode newCode, boolean unknown, String newReason) {
    inFlight = false;
    maybeApplied |= unknown && command;
    code = newCode;
    reason = newReason;
    failedOp = -1;
  }

  /** The balancer has answered an attempt with a failure. */
  void attemptFailed(FailureCode newCode, Answer refusal) {
    attemptFailed(newCode, refusal.getFailure().getUnknown(), refusal.getFailure().getMessage());
    failedOp = refusal.hasFailedOp() ? refusal.getFailedOp() : -1;
  }

  /**
   * Call before each attempt. It ends a command that may have been applied as another user, in
   * whose session alone the retry would be recognised.
   */
  void sendOnlyAs(String nextUser) {
    if (maybeApplied && !nextUser.equals(user)) {
      attemptFailed(FailureCode.UNAVAILABLE, true, "the client's user changed before a retry");
      giveUp();
    }
    user = nextUser;
  }

  /** Ends the call with the failure of its last attempt. */
  void giveUp() {
    if (inFlight) {
      attemptFailed(FailureCode.TIMEOUT, true, "the balancer gave no answer in time");
    }
    String message =
        maybeApplied && !reason.contains("effect")
            ? "the command may or may not take effect: " + reason
            : reason;
    Answer.Builder failure = AnswerFormat.failure(code, maybeApplied, message);
    answer.complete(
        (failedOp < 0 || maybeApplied ? failure : failure.setFailedOp(failedOp)).build());
  }
}
