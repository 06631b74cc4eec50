package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.call.ClientSession;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.KvAnswer.Cause;
import dev.flotilla.proto.kv.v1.Command;
import org.jspecify.annotations.Nullable;

/**
 * The sequence number and {@link TxnFingerprint} that a transaction sends with each attempt's
 * Commit request, so that the group recognises retries. Unless the caller supplies the number, it
 * comes from a client session of the router, which never reuses one and so needs no fingerprint.
 *
 * <p>A group keeps a session's results from the lowest unreleased number on. To keep those results
 * few, the number is allocated as late as possible, at the first Commit. Only one thread at a time
 * may use an instance.
 */
final class TxnIdentity {
  private final StepRouter router;
  private final TxnPlan plan;
  private final int fingerprint;
  private @Nullable CallerIdentity identity;

  /** The session that issued the number, or null if the caller supplied it or there is none yet. */
  private @Nullable ClientSession session;

  /** If {@code callerIdentity} is null, the router allocates the sequence number. */
  TxnIdentity(StepRouter router, TxnPlan plan, @Nullable CallerIdentity callerIdentity) {
    this.router = router;
    this.plan = plan;
    this.identity = callerIdentity;
    this.fingerprint = plan.writes() && callerIdentity != null ? TxnFingerprint.of(plan.ops()) : 0;
  }

  /** Adds the identity unless read-only. Returns false if the session has no free number. */
  boolean addTo(Command.Builder commit) {
    if (!plan.writes()) {
      return true;
    }
    if (identity == null) {
      session = router.sessionOf(plan.primarySlot());
      identity = session.begin();
    }
    if (identity == null) {
      return false;
    }
    identity.writeTo(commit).getCommitBuilder().setFingerprint(fingerprint);
    return true;
  }

  /**
   * Returns whether the router allocated the number. If the caller supplied it instead, an earlier
   * call may already have committed with the same number.
   */
  boolean isRouterAssigned() {
    return session != null;
  }

  /** Names the Commit if the router has numbered it, and otherwise returns null. */
  @Nullable Cause unanswered() {
    return session == null || identity == null
        ? null
        : new Cause.Unanswered(plan.primarySlot(), identity);
  }

  /** Releases the sequence number. Call when no further Commit will be sent. */
  void end() {
    if (session != null && identity != null) {
      session.end(identity.seq());
    }
  }
}
