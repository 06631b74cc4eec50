package dev.flotilla.raft.core;

/**
 * The type of a Raft log {@link Entry}. The constants must not be reordered, because their ordinals
 * are part of the log's checksum ({@link LogChain}).
 */
public enum EntryKind {
  COMMAND,
  /** A leader's first entry. Committing it commits all earlier entries (Raft thesis §3.6.2). */
  NOOP,
  /** A {@link Membership}, effective as soon as it is appended (Raft thesis §4.1). */
  MEMBERSHIP
}
