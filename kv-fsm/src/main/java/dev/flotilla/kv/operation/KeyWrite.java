package dev.flotilla.kv.operation;

import dev.flotilla.kv.record.DataRecord;
import org.jspecify.annotations.Nullable;

/**
 * A change to a key that has been computed but not yet stored.
 *
 * @param record the key's new record, or null to delete the key
 * @param slotRevision the value of the slot's revision counter after the change
 */
public record KeyWrite(@Nullable DataRecord record, long slotRevision, boolean notifiesWatchers) {
  static KeyWrite ofValue(DataRecord record) {
    return new KeyWrite(record, record.changeRevision(), /* notifiesWatchers= */ true);
  }

  static KeyWrite ofExpiry(DataRecord record) {
    return new KeyWrite(record, record.changeRevision(), /* notifiesWatchers= */ false);
  }

  static KeyWrite ofRemoval(long slotRevision) {
    return new KeyWrite(null, slotRevision, /* notifiesWatchers= */ true);
  }
}
