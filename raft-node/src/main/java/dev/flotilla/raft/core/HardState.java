package dev.flotilla.raft.core;

/**
 * A replica's persistent term and vote (Raft thesis, figure 3.1). Both are written to disk before
 * any message that depends on them is sent.
 *
 * @param term the latest term seen; never decreases
 * @param vote the node voted for in {@code term}, or {@link #NO_VOTE}
 */
public record HardState(long term, int vote) {
  public static final int NO_VOTE = 0;
  public static final HardState INITIAL = new HardState(0, NO_VOTE);
}
