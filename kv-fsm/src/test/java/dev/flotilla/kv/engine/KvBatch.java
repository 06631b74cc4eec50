package dev.flotilla.kv.engine;

import dev.flotilla.kv.engine.KvEngine.KvWrites;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/** Operations that take effect together, in the order they were added. */
public final class KvBatch implements KvWrites {
  private final List<Map.Entry<byte[], byte[]>> writes = new ArrayList<>();
  private final Set<byte[]> shortLivedKeys = Collections.newSetFromMap(new IdentityHashMap<>());

  public KvBatch put(byte[] key, byte[] value) {
    writes.add(Map.entry(key, value));
    return this;
  }

  /** The key must be absent. */
  public KvBatch putShortLived(byte[] key, byte[] value) {
    shortLivedKeys.add(key);
    return put(key, value);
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

  @Override
  public boolean isShortLived(byte[] key) {
    return shortLivedKeys.contains(key);
  }
}
