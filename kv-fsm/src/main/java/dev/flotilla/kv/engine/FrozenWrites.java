package dev.flotilla.kv.engine;

import java.util.NavigableMap;
import java.util.function.BiConsumer;

/** The dirty records that one {@link BackgroundFlush} writes. They no longer change. */
record FrozenWrites(
    DirtySegment segment, NavigableMap<byte[], byte[]> tree, long newBytes, long mergedWrites)
    implements KvEngine.KvWrites {
  @Override
  public boolean isEmpty() {
    return segment.isEmpty() && tree.isEmpty();
  }

  @Override
  public void replay(BiConsumer<byte[], byte[]> sink) {
    segment.replay(sink);
    tree.forEach(sink);
  }
}
