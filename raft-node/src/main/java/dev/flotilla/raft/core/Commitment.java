package dev.flotilla.raft.core;

/**
 * Tracks a replica's progress from commit to apply: the commit index, the index up to which the
 * node may apply entries ({@code announcedIndex}), and the applied index.
 *
 * <p>Invariant: {@code appliedIndex <= announcedIndex <= commitIndex}; none decreases. {@code
 * announcedIndex} never exceeds what is on this node's disk either: otherwise a crash could leave
 * the state machine ahead of the log that rebuilds it.
 */
final class Commitment {
  private long commitIndex;
  private long announcedIndex;
  private long appliedIndex;

  Commitment(long recoveredIndex) {
    commitIndex = recoveredIndex;
    announcedIndex = recoveredIndex;
    appliedIndex = recoveredIndex;
  }

  long index() {
    return commitIndex;
  }

  long announcedIndex() {
    return announcedIndex;
  }

  long appliedIndex() {
    return appliedIndex;
  }

  /** Raises the commit index to {@code index}, and returns whether it grew. */
  boolean advanceTo(long index, EntryLog log) {
    if (index <= commitIndex) {
      return false;
    }
    if (index > log.lastIndex()) {
      throw new IllegalStateException(
          "commit of %s beyond the log's end %s: entries this replica acknowledged are gone"
              .formatted(index, log.lastIndex()));
    }
    commitIndex = index;
    return true;
  }

  /** Releases entries for applying once they are both committed and durable. */
  void releaseForApply(EntryLog log, Outbox out) {
    long ready = Math.min(commitIndex, log.durableIndex());
    if (ready > announcedIndex) {
      announcedIndex = ready;
      out.emit(new Effect.ApplyUpTo(ready));
    }
  }

  void onApplied(long index) {
    if (index > announcedIndex) {
      throw new IllegalStateException(
          "applied " + index + " although only " + announcedIndex + " was announced");
    }
    appliedIndex = Math.max(appliedIndex, index);
  }

  /**
   * Moves all three indexes to that of a received snapshot. The node installs the snapshot before
   * it applies later entries.
   */
  void resetTo(long index) {
    if (index <= commitIndex) {
      throw new IllegalStateException("snapshot at " + index + " behind commit " + commitIndex);
    }
    commitIndex = index;
    announcedIndex = index;
    appliedIndex = index;
  }
}
