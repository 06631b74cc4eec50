package dev.flotilla.kv.engine;

import dev.flotilla.kv.engine.KvEngine.KvWrites;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Operations that take effect together, in the order they were added. */
public final class KvBatch implements KvWrites {
  private final List<Map.Entry<byte[], byte[]>> writes = new ArrayList<>();

  public KvBatch put(byte[] key, byte[] value) {
    writes.add(Map.entry(key, value));
    return this;
  }

  public KvBatch delete(byte[] key) {
    return put(key, KvEngine.ABSENT);
  }

  @Override
  public boolean isEmpty() {
    return writes.isEmpty();
  }

  @Override
  public void replay(BiConsumer<byte[], byte[]> sink) {
    writes.forEach(write -> sink.accept(write.getKey(), write.getValue()));
  }
}
