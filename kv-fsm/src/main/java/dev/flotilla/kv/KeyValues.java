package dev.flotilla.kv;

import dev.flotilla.kv.operation.Evaluation;
import dev.flotilla.kv.operation.KeyOperation;
import dev.flotilla.kv.operation.KeyResult;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.operation.KeyWrite;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.proto.kv.v1.Command;

/** Evaluates operations on the keys of a group, and stores their writes. */
final class KeyValues {
  private final KvState state;
  private final RecordStore records;

  KeyValues(KvState state, RecordStore records) {
    this.state = state;
    this.records = records;
  }

  /**
   * @param isNew whether the key is known to have no record
   */
  KeyResult execute(KeyOperation operation, Command command, int slot, boolean isNew) {
    byte[] key = KeyCodec.data(slot, operation.description().key(command));
    KeyState before =
        new KeyState(
            isNew ? null : records.data(key), state.revision(slot) + 1, state.clockMillis());
    Evaluation evaluation = operation.evaluate(command, before);
    if (evaluation.write() != null) {
      store(key, before, evaluation.write());
    }
    return evaluation.result();
  }

  private void store(byte[] key, KeyState before, KeyWrite write) {
    DataRecord stored = before.stored();
    DataRecord record = write.record();
    if (stored != null && before.live() == null) {
      state.history().remove(key, stored.revision()); // it has expired and was not swept yet
    }
    state.raiseRevision(KeyCodec.slotOf(key), write.slotRevision());
    records.replace(key, stored, record);
    if (!write.isEvent()) {
      return;
    }
    if (record == null) {
      state.history().remove(key, write.slotRevision());
    } else {
      state.history().put(key, record.revision(), record.value());
    }
  }
}
