package dev.flotilla.raft.core;

/**
 * Checks the Raft invariants after every {@link RaftCore#step}. The checks are cheap enough to be
 * always enabled, and a replica that violates one must stop before it sends anything.
 */
final class Invariants {
  private final ReplicaState replica;
  private final ProgressTracker followers;

  private long termBefore;
  private int voteBefore;
  private long commitBefore;
  private long lastIndexBefore;
  private boolean wasLeader;

  Invariants(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
    savePreviousState();
  }

  void check() {
    long term = replica.term();
    EntryLog log = replica.log;
    long commit = replica.commitment.index();
    long announced = replica.commitment.announcedIndex();

    require(term >= termBefore, "the term never goes back");
    require(
        term > termBefore
            || voteBefore == HardState.NO_VOTE
            || replica.voteState.vote() == voteBefore,
        "a vote is kept for the whole term");
    require(commit >= commitBefore, "the commit index never goes back");
    require(commit <= log.lastIndex(), "commit index <= last index");
    require(log.base().index() <= announced, "base index <= announced index");
    require(announced <= commit, "announced index <= commit index");
    require(announced <= log.durableIndex(), "announced index <= durable index");
    require(log.durableIndex() <= log.lastIndex(), "durable index <= last index");
    require(log.lastTerm() <= term, "no entry is newer than the term");
    checkRole();
    if (wasLeader && replica.isLeader() && term == termBefore) {
      require(log.lastIndex() >= lastIndexBefore, "a leader only appends");
    }
    savePreviousState();
  }

  private void checkRole() {
    boolean selfVoted = replica.voteState.vote() == replica.self;
    switch (replica.role) {
      case LEADER -> {
        require(replica.leader == replica.self, "a leader knows itself as the leader");
        require(selfVoted, "a leader voted for itself");
        for (Progress progress : followers.all()) {
          checkProgress(progress);
        }
      }
      case CANDIDATE -> {
        require(selfVoted, "a candidate voted for itself");
        require(replica.leader == 0, "a candidate knows no leader");
      }
      case PRE_CANDIDATE -> require(replica.leader == 0, "a pre-candidate knows no leader");
      case FOLLOWER, LEARNER ->
          require(replica.leader != replica.self, "a follower is not its own leader");
    }
    require(replica.isLeader() || followers.all().isEmpty(), "only a leader has followers");
  }

  private void checkProgress(Progress progress) {
    require(progress.matchIndex < progress.nextIndex, "match index < next index");
    require(progress.nextIndex <= replica.log.lastIndex() + 1, "next index <= last index + 1");
    require(
        progress.state == Progress.State.REPLICATE || progress.inflights.count() == 0,
        "appends are in flight only where the logs are known to agree");
  }

  private void savePreviousState() {
    termBefore = replica.term();
    voteBefore = replica.voteState.vote();
    commitBefore = replica.commitment.index();
    lastIndexBefore = replica.log.lastIndex();
    wasLeader = replica.isLeader();
  }

  private void require(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalStateException(
          "broken: %s (node %s, %s, term %s, commit %s, log %s..%s, durable %s)"
              .formatted(
                  rule,
                  replica.self,
                  replica.role,
                  replica.term(),
                  replica.commitment.index(),
                  replica.log.base().index(),
                  replica.log.lastIndex(),
                  replica.log.durableIndex()));
    }
  }
}
