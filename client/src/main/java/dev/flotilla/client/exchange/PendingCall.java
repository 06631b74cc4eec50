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
 * The state of one call to a balancer across its attempts. The outcome is unknown if any attempt's
 * outcome is unknown and none returned a result, because a later rejection covers only its own
 * attempt. The outcome of a read is never unknown.
 */
final class PendingCall {
  final CompletableFuture<Answer> answer = new CompletableFuture<>();
  final boolean isWrite;
  final long deadlineNanos;
  final int bytes;
  private final Call call;

  /** The identity is null for a query, and until the sequence number is assigned. */
  @Nullable CallerIdentity identity;

  /** Whether the {@link CallQueue} assigned the sequence number, and so releases it afterwards. */
  boolean numberedByQueue;

  boolean inFlight;
  int attempts;
  private boolean maybeApplied;
  private String user = "";
  private FailureCode code = FailureCode.TIMEOUT;
  private String reason = "the request could not be sent in time";

  /** Whether the reason is a balancer's, for an outcome that it reported as unknown itself. */
  private boolean isDoubtExplained;

  /** The index of the transaction's operation at which the last attempt failed, or -1. */
  private int failedOp = -1;

  /** The group that the last failure came from, or 0. */
  private int failedGroup;

  PendingCall(Call call, boolean isWrite, @Nullable CallerIdentity identity, long deadlineNanos) {
    this.call = call;
    this.isWrite = isWrite;
    this.identity = isWrite ? identity : null;
    this.deadlineNanos = deadlineNanos;
    this.bytes = call.getSerializedSize();
  }

  /** Marks the call as in flight, and returns the message for the next attempt. */
  Call beginAttempt(long nowNanos) {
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

  void attemptFailed(FailureCode newCode, boolean outcomeUnknown, String newReason) {
    inFlight = false;
    maybeApplied |= outcomeUnknown && isWrite;
    code = newCode;
    reason = newReason;
    isDoubtExplained = false;
    failedOp = -1;
    failedGroup = 0;
  }

  /** Records a failure that the balancer returned for an attempt. */
  void attemptFailed(FailureCode newCode, Answer refusal) {
    attemptFailed(newCode, refusal.getFailure().getUnknown(), refusal.getFailure().getMessage());
    isDoubtExplained = refusal.getFailure().getUnknown();
    failedOp = refusal.hasFailedOp() ? refusal.getFailedOp() : -1;
    failedGroup = refusal.getGroup();
  }

  /**
   * Fails a command that may already have been applied under a different user. Retries are
   * deduplicated per user, so a retry as the new user could apply the command twice. Call before
   * each attempt.
   */
  void requireSameUser(String nextUser) {
    if (maybeApplied && !nextUser.equals(user)) {
      attemptFailed(
          FailureCode.UNAVAILABLE,
          /* outcomeUnknown= */ true,
          "the client's user changed before a retry");
      giveUp();
    }
    user = nextUser;
  }

  /** Ends the call with the failure of its last attempt. */
  void giveUp() {
    if (inFlight) {
      attemptFailed(
          FailureCode.TIMEOUT, /* outcomeUnknown= */ true, "the balancer gave no answer in time");
    }
    String message =
        maybeApplied && !isDoubtExplained
            ? "the command may or may not take effect: " + reason
            : reason;
    Answer.Builder failure =
        AnswerFormat.failure(code, maybeApplied, message).setGroup(failedGroup);
    answer.complete(
        (failedOp < 0 || maybeApplied ? failure : failure.setFailedOp(failedOp)).build());
  }
}
