package dev.flotilla.kv.quota;

import dev.flotilla.kv.state.SweepMode;

/** The view of a Raft group's slots that storage quotas need. */
public interface QuotaGroup {
  /** A move's source owns the slot until the handover completes, even if it stops serving it. */
  boolean owns(int slot);

  /** Returns whether clients may read and write the slot in this group. */
  boolean serves(int slot);

  /** Returns the mask of the Redis databases of which the slot may store flushed keys. */
  int flushedDatabases(int slot);

  /** Returns the slot's revision, which increases with every write to the slot. */
  long revision(int slot);

  SweepMode sweepMode();

  /** Returns the version of the group's slot assignment, which changes with every move. */
  long slotTableEpoch();
}
