package dev.flotilla.raft.core;

/**
 * A replica's current term and vote in memory, and whether they still have to be written to disk.
 *
 * <p>Invariant: {@code term} never decreases. {@code vote} is set at most once per term, and
 * cleared only when the term grows (hazard H12 in docs/internals/hazards.md): if a step-down
 * cleared it, one term could elect two leaders.
 */
final class VoteState {
  private long term;
  private int vote;
  private boolean unwritten;

  VoteState(HardState recovered) {
    term = recovered.term();
    vote = recovered.vote();
  }

  long term() {
    return term;
  }

  int vote() {
    return vote;
  }

  void advanceTo(long newTerm) {
    if (newTerm <= term) {
      throw new IllegalStateException("term " + term + " cannot advance to " + newTerm);
    }
    term = newTerm;
    vote = HardState.NO_VOTE;
    unwritten = true;
  }

  void voteFor(int node) {
    if (vote == node) {
      return;
    }
    if (vote != HardState.NO_VOTE) {
      throw new IllegalStateException("second vote in term " + term + ": " + vote + ", " + node);
    }
    vote = node;
    unwritten = true;
  }

  boolean isUnwritten() {
    return unwritten;
  }

  HardState takeUnwritten() {
    unwritten = false;
    return new HardState(term, vote);
  }
}
