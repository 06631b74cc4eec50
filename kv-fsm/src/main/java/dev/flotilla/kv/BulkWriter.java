package dev.flotilla.kv;

import dev.flotilla.kv.engine.KvEngine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Writes a large number of records to a storage engine in bounded memory. Records that arrive in
 * key order produce non-overlapping files, which RocksDB need not merge. The entries of secondary
 * indexes arrive in any order, so they are buffered and sorted.
 */
final class BulkWriter implements KvEngine.KvWrites {
  private static final int BATCH_BYTES = 1 << 20;
  private static final int INDEX_BYTES = 32 << 20;

  /** The heap overhead of an array and a reference to it. */
  private static final int OVERHEAD_BYTES = 24;

  private final KvEngine engine;
  private final List<byte[]> keys = new ArrayList<>();
  private final List<byte[]> values = new ArrayList<>();
  private final List<Map.Entry<byte[], byte[]>> index = new ArrayList<>();
  private long batchBytes;
  private long indexBytes;

  BulkWriter(KvEngine engine) {
    this.engine = engine;
  }

  void put(byte[] key, byte[] value) {
    add(key, value);
    if (batchBytes >= BATCH_BYTES) {
      write();
    }
  }

  private void add(byte[] key, byte[] value) {
    keys.add(key);
    values.add(value);
    batchBytes += key.length + value.length + OVERHEAD_BYTES;
  }

  void putIndexEntry(byte[] key, byte[] value) {
    index.add(Map.entry(key, value));
    indexBytes += key.length + value.length + 2 * OVERHEAD_BYTES;
    if (indexBytes >= INDEX_BYTES) {
      writeIndex();
    }
  }

  /** Deletes the records in {@code [from, to)}. */
  void clear(byte[] from, byte[] to) {
    do {
      write();
      engine.scan(
          from,
          to,
          (key, _) -> {
            add(key, KvEngine.ABSENT);
            return batchBytes < BATCH_BYTES;
          });
    } while (!isEmpty());
  }

  void finish() {
    writeIndex();
    write();
  }

  private void writeIndex() {
    index.sort(Map.Entry.comparingByKey(Arrays::compareUnsigned));
    index.forEach(entry -> put(entry.getKey(), entry.getValue()));
    index.clear();
    indexBytes = 0;
  }

  private void write() {
    engine.write(this);
    keys.clear();
    values.clear();
    batchBytes = 0;
  }

  @Override
  public boolean isEmpty() {
    return keys.isEmpty();
  }

  @Override
  public void replay(BiConsumer<byte[], byte[]> sink) {
    for (int i = 0; i < keys.size(); i++) {
      sink.accept(keys.get(i), values.get(i));
    }
  }
}
