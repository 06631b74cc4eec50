package dev.flotilla.raft.core;

/**
 * One entry of a group's log. The payload is shared, not copied, and must not be changed.
 *
 * @param index position in the log, from 1
 * @param term term of the leader that proposed it, from 1
 * @param kind what the payload is
 * @param stampMillis the proposing leader's wall clock, milliseconds since 1970; the only time that
 *     a state machine sees. 0 in entries that a leader adds by itself: the group's clock is the
 *     maximum of all stamps, so they do not change it
 * @param payload the bytes; empty for {@link EntryKind#NOOP}
 */
public record Entry(long index, long term, EntryKind kind, long stampMillis, byte[] payload) {

  /** Per-entry overhead counted in all byte limits. */
  public static final int OVERHEAD_BYTES = 48;

  public Entry {
    if (index < 1 || term < 1) {
      throw new IllegalArgumentException("entry at index " + index + " of term " + term);
    }
  }

  /** The size of this entry in every byte limit. */
  public int sizeBytes() {
    return OVERHEAD_BYTES + payload.length;
  }
}
