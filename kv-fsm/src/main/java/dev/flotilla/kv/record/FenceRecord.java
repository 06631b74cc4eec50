package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/**
 * The per-slot record that fences off stale attempts of two-phase commits. A stalled attempt (one
 * try at committing) may be aborted and lose its locks, and its coordinator must then be unable to
 * commit. The fence applies to transactions whose commit decision is stored in the slot.
 *
 * @param ballot the highest ballot (the number that orders attempts by age) that has been aborted.
 *     An attempt that holds locks needs a higher ballot to commit
 * @param restoreRevision if the slot was restored from a backup, the slot's revision at the
 *     restore. Locks taken at or below this revision no longer exist, so a commit that relies on
 *     one is rejected
 */
public record FenceRecord(long ballot, long restoreRevision) implements RecordValue {
  /** The fence of a slot that has no stored fence record. */
  public static final FenceRecord NONE = new FenceRecord(0, 0);

  public static FenceRecord parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    return new FenceRecord(reader.readNumber(), reader.readNumber());
  }

  @Override
  public byte[] bytes() {
    return new RecordWriter(20)
        .writeByte(RecordFormat.VERSION)
        .writeNumber(ballot)
        .writeNumber(restoreRevision)
        .toArray();
  }
}
