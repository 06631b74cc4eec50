package dev.flotilla.raft.core;

/**
 * An entry of a group's Raft log. The payload is shared, not copied, and must not be changed.
 *
 * @param index the position in the log, starting at 1
 * @param term the term of the leader that proposed the entry, starting at 1
 * @param stampMillis the proposing leader's wall-clock time in milliseconds since 1970, which is a
 *     state machine's only source of time. Entries that the Raft algorithm itself adds have 0,
 *     which has no effect, because the state machine's clock is the maximum of all timestamps
 * @param payload the content, which is empty for {@link EntryKind#NOOP}
 */
public record Entry(long index, long term, EntryKind kind, long stampMillis, byte[] payload) {

  /** The size added to each payload wherever entries are limited by size, as in messages. */
  public static final int OVERHEAD_BYTES = 48;

  public Entry {
    if (index < 1 || term < 1) {
      throw new IllegalArgumentException("entry at index " + index + " of term " + term);
    }
  }

  /** Returns the size of the payload plus {@link #OVERHEAD_BYTES}. */
  public int sizeBytes() {
    return OVERHEAD_BYTES + payload.length;
  }
}
