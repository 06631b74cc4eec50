package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.call.ClientSession;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.proto.kv.v1.Command;
import org.jspecify.annotations.Nullable;

/**
 * The one number and fingerprint that all Commits of a transaction carry. A number of the router's
 * own is taken at the first Commit, because a session keeps the answers above its lowest open
 * number. One thread at a time may use it.
 */
final class TxnIdentity {
  private final StepRouter router;
  private final TxnPlan plan;
  private final int fingerprint;
  private @Nullable CallerIdentity identity;

  /** The session that gave the number; null = the caller did, or there is none yet. */
  private @Nullable ClientSession session;

  /**
   * @param ofCaller null = the router numbers the transaction
   */
  TxnIdentity(StepRouter router, TxnPlan plan, @Nullable CallerIdentity ofCaller) {
    this.router = router;
    this.plan = plan;
    this.identity = ofCaller;
    this.fingerprint = plan.writes() ? TxnFingerprint.of(plan.ops()) : 0;
  }

  /**
   * Numbers a Commit, unless nothing of it is stored.
   *
   * @return false when the router's session has no free number
   */
  boolean addTo(Command.Builder commit) {
    if (!plan.writes()) {
      return true;
    }
    if (identity == null) {
      session = router.sessionOf(plan.anchorSlot());
      identity = session.begin();
    }
    if (identity == null) {
      return false;
    }
    identity.number(commit).getCommitBuilder().setFingerprint(fingerprint);
    return true;
  }

  /** Whether this router knows of all Commits with this number. */
  boolean isOwn() {
    return session != null;
  }

  /** No further Commit will be sent. */
  void end() {
    if (session != null && identity != null) {
      session.end(identity.seq());
    }
  }
}
