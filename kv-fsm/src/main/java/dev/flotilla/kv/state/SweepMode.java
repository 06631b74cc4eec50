package dev.flotilla.kv.state;

/**
 * Which log entries <i>sweep</i>, that is, remove expired records and the parts of deleted
 * collections. The mode is replicated state and only advances, so old logs replay as they first
 * ran.
 */
public enum SweepMode {
  /** Every entry sweeps as much as a tick, so a mass expiry stalls the group until it has ended. */
  IN_EVERY_ENTRY(/* tickRecords= */ 256, /* clientRecords= */ 256),

  /** From level 7 on, ticks remove most records. Any entry still removes many parts. */
  BACKGROUND(/* tickRecords= */ 64, /* clientRecords= */ 8),

  /** From level 8 on, a client's entry sweeps only if it has added to the work. */
  PACED(/* tickRecords= */ 64, /* clientRecords= */ 0);

  /** The records that an entry removes before its commands, if no client has sent it. */
  final int tickRecords;

  final int clientRecords;

  SweepMode(int tickRecords, int clientRecords) {
    this.tickRecords = tickRecords;
    this.clientRecords = clientRecords;
  }

  public boolean isBefore(SweepMode other) {
    return compareTo(other) < 0;
  }
}
