package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.call.ClientSession;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.proto.kv.v1.Command;
import org.jspecify.annotations.Nullable;

/**
 * The sequence number and fingerprint (a hash of the operations) that a transaction sends with each
 * attempt's Commit request, so that a retry session (a client session for deduplication) recognises
 * retries. The router, which sends requests to the groups' leaders, allocates a number only at the
 * first Commit, because until that number is released, the group must keep the session's results
 * for all higher numbers. Only one thread at a time may use an instance.
 */
final class TxnIdentity {
  private final StepRouter router;
  private final TxnPlan plan;
  private final int fingerprint;
  private @Nullable CallerIdentity identity;

  /** The session that issued the number, or null if the caller supplied it or there is none yet. */
  private @Nullable ClientSession session;

  /**
   * Creates the identity of a transaction.
   *
   * @param callerIdentity the caller's identity, or null to let the router allocate the sequence
   *     number
   */
  TxnIdentity(StepRouter router, TxnPlan plan, @Nullable CallerIdentity callerIdentity) {
    this.router = router;
    this.plan = plan;
    this.identity = callerIdentity;
    this.fingerprint = plan.writes() ? TxnFingerprint.of(plan.ops()) : 0;
  }

  /**
   * Adds the identity to a Commit, unless the transaction is read-only.
   *
   * @return false when the router's session has no free number
   */
  boolean addTo(Command.Builder commit) {
    if (!plan.writes()) {
      return true;
    }
    if (identity == null) {
      // The Commit goes to the primary slot, which stores the transaction's commit decision.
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
   * Returns whether this router allocated the number, and so knows of all Commits that carry it.
   */
  boolean isRouterAssigned() {
    return session != null;
  }

  /** Releases the sequence number. Call when no further Commit will be sent. */
  void end() {
    if (session != null && identity != null) {
      session.end(identity.seq());
    }
  }
}
