package dev.flotilla.raft.core;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The global invariants that are checked after every event in a simulated group: the safety
 * properties in figure 3.2 of the Raft thesis, plus those of reads and durability.
 */
final class ClusterChecks {
  record Position(long index, long term) {}

  /**
   * Includes the incarnation, because a replacement replica does not know its predecessor's votes
   * (H50).
   */
  record VoteKey(int voter, long incarnation, long term) {}

  private record Leader(int node, long incarnation) {}

  private record Content(byte[] payload, EntryKind kind, long previousTerm) {}

  private record Commit(long term, long committedInTerm) {}

  private final Map<Long, Leader> leaders = new HashMap<>();
  private final Map<VoteKey, Integer> votes = new HashMap<>();
  private final Map<Position, Content> written = new HashMap<>();
  private final TreeMap<Long, Commit> committed = new TreeMap<>();
  private final Map<Long, Long> applied = new HashMap<>();
  private final Map<Long, Long> readsStarted = new HashMap<>();
  private long highestTerm;

  long committedIndex() {
    return committed.isEmpty() ? 0 : committed.lastKey();
  }

  long highestTerm() {
    return highestTerm;
  }

  /**
   * Election safety and leader completeness: each term has at most one leader, even across
   * restarts, and the leader has every entry committed in earlier terms.
   */
  void leads(SimNode node, CoreStatus status) {
    highestTerm = Math.max(highestTerm, status.term());
    Leader leader = new Leader(node.id, status.incarnation());
    Leader before = leaders.put(status.term(), leader);
    require(before == null || before.equals(leader), "two leaders in term " + status.term());
    if (before != null) {
      return;
    }
    committed.forEach((index, commit) -> {
      if (commit.committedInTerm() < status.term() && index > status.base().index()) {
        require(
            node.coreTermAt(index) == commit.term(),
            "leader n"
                + node.id
                + " of term "
                + status.term()
                + " lacks committed entry "
                + index
                + " of term "
                + commit.term());
      }
    });
  }

  void voted(int voter, long incarnation, long term, int candidate) {
    Integer before = votes.put(new VoteKey(voter, incarnation, term), candidate);
    require(
        before == null || before == candidate,
        "n" + voter + " voted twice in term " + term + ": " + before + ", " + candidate);
  }

  /** Log matching: equal index and term mean equal content and equal predecessor. */
  void appended(Entry entry, long previousTerm) {
    Content content = new Content(entry.payload(), entry.kind(), previousTerm);
    Content before = written.putIfAbsent(new Position(entry.index(), entry.term()), content);
    require(
        before == null
            || (before.previousTerm() == previousTerm
                && before.kind() == entry.kind()
                && before.payload() == entry.payload()),
        "logs differ at " + entry.index() + " of term " + entry.term());
  }

  void committedAt(SimNode node, long index, long term, long inTerm) {
    Commit before = committed.putIfAbsent(index, new Commit(term, inTerm));
    require(
        before == null || before.term() == term,
        "n" + node.id + " committed entry " + index + " of term " + term + " instead of " + before);
  }

  boolean isCommitted(long index, long term) {
    Commit commit = committed.get(index);
    return commit != null && commit.term() == term;
  }

  /** State machine safety: everyone applies the same entry at an index. */
  void applied(long index, long stateHash) {
    Long before = applied.putIfAbsent(index, stateHash);
    require(before == null || before == stateHash, "states differ after entry " + index);
  }

  /**
   * Records the index that the read must see: any committed entry may have been acknowledged to a
   * client.
   */
  void readBegins(long readId) {
    readsStarted.put(readId, committedIndex());
  }

  void readServed(long readId, long index) {
    Long committedAtStart = readsStarted.remove(readId);
    require(committedAtStart != null, "read " + readId + " answered twice");
    require(
        committedAtStart == null || index >= committedAtStart,
        "read "
            + readId
            + " sees "
            + index
            + " although "
            + committedAtStart
            + " was committed before");
  }

  void readRefused(long readId) {
    require(readsStarted.remove(readId) != null, "read " + readId + " answered twice");
  }

  static void require(boolean holds, String what) {
    if (!holds) {
      throw new AssertionError(what);
    }
  }
}
