package dev.flotilla.kv.quota;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntPredicate;

/** Stores the bytes and keys of each quota in each slot, with no record where there are no keys. */
final class SlotCounts {

  interface Visitor {
    void visit(int slot, int quota, long bytes, long keys);
  }

  private final ReplicatedState state;
  private final byte[] keyPrefix;

  SlotCounts(ReplicatedState state, byte[] keyPrefix) {
    this.state = state;
    this.keyPrefix = keyPrefix;
  }

  void add(int slot, int quota, long bytesDelta, long keysDelta) {
    byte[] key = key(slot, quota);
    byte[] before = state.get(key);
    long bytes = bytesDelta;
    long keys = keysDelta;
    if (before != null) {
      RecordReader reader = new RecordReader(before, RecordFormat.VERSION);
      bytes += reader.readNumber();
      keys += reader.readNumber();
    }
    // A negative count is dropped, because even a wrong count must not crash a replica.
    if (keys <= 0 || bytes <= 0) {
      state.stagedWrites().delete(key);
    } else {
      RecordWriter writer =
          new RecordWriter(1 + RecordWriter.sizeOf(bytes) + RecordWriter.sizeOf(keys));
      writer.writeByte(RecordFormat.VERSION).writeNumber(bytes).writeNumber(keys);
      state.stagedWrites().put(key, writer.toArray());
    }
  }

  void remove(int quota) {
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      byte[] key = key(slot, quota);
      if (state.get(key) != null) {
        state.stagedWrites().delete(key);
      }
    }
  }

  /** Visits the counts, with one scan per run of slots. The visitor must not read records. */
  void forEach(IntPredicate slots, Visitor visitor) {
    state
        .stagedWrites()
        .scanSeries(() -> {
          for (int from = 0; from < Slots.COUNT; from++) {
            int to = from;
            while (to < Slots.COUNT && slots.test(to)) {
              to++;
            }
            if (to > from) {
              state.scanWithinPrefix(
                  key(from, 0), key(to, 0), (key, value) -> visit(key, value, visitor));
              from = to;
            }
          }
        });
  }

  private boolean visit(byte[] key, byte[] value, Visitor visitor) {
    RecordReader reader = new RecordReader(value, RecordFormat.VERSION);
    int slot = ByteBuffer.wrap(key).getShort(keyPrefix.length);
    visitor.visit(slot, key[key.length - 1] & 0xFF, reader.readNumber(), reader.readNumber());
    return true;
  }

  private byte[] key(int slot, int quota) {
    byte[] key = Arrays.copyOf(keyPrefix, keyPrefix.length + 3);
    key[keyPrefix.length] = (byte) (slot >>> 8);
    key[keyPrefix.length + 1] = (byte) slot;
    key[keyPrefix.length + 2] = (byte) quota;
    return key;
  }
}
