package dev.flotilla.kv.operation;

import dev.flotilla.kv.record.DataRecord;
import org.jspecify.annotations.Nullable;

/**
 * A change of a key that is not stored yet.
 *
 * @param record the key's new record; null to delete it
 * @param slotRevision the revision of the slot after the change
 * @param isEvent whether watchers see it
 */
public record KeyWrite(@Nullable DataRecord record, long slotRevision, boolean isEvent) {
  static KeyWrite ofValue(DataRecord record) {
    return new KeyWrite(record, record.changeRevision(), true);
  }

  static KeyWrite ofExpiry(DataRecord record) {
    return new KeyWrite(record, record.changeRevision(), false);
  }

  static KeyWrite ofRemoval(long slotRevision) {
    return new KeyWrite(null, slotRevision, true);
  }
}
