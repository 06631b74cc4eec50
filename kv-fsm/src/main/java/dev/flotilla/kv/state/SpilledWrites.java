package dev.flotilla.kv.state;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.KvEngine.KvWrites;
import dev.flotilla.kv.engine.KvEngine.Visitor;
import dev.flotilla.kv.engine.MergingIterator;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The changes of a {@link WriteBatch} that do not fit the heap. They are kept in up to two
 * {@linkplain KvEngine#openScratch scratch stores}, the <i>layers</i>. The newer layer hides the
 * older one, and is dropped to undo a command.
 *
 * <p>A layer must remember deletes, so each of its values ends with a byte that tells them apart.
 */
final class SpilledWrites implements KvWrites, AutoCloseable {
  private static final byte[] FIRST_KEY = {};
  private static final byte[] DELETED = {0};
  private static final byte PUT = 1;

  /** The most that a scan reads ahead. It starts with less, because most scans end early. */
  private static final int MAX_PAGE_BYTES = 512 << 10;

  private static final int FIRST_PAGE_BYTES = 2 << 10;
  private static final int RECORD_OVERHEAD_BYTES = 64;

  private final Supplier<KvEngine> scratchStores;

  /** Oldest first. */
  private final List<KvEngine> layers = new ArrayList<>();

  SpilledWrites(Supplier<KvEngine> scratchStores) {
    this.scratchStores = scratchStores;
  }

  @Override
  public boolean isEmpty() {
    return layers.isEmpty();
  }

  /** Adds changes to the newest layer. {@code changes} passes them to the sink that it is given. */
  void add(Consumer<BiConsumer<byte[], byte[]>> changes) {
    if (layers.isEmpty()) {
      beginLayer();
    }
    write(
        layers.getLast(), sink -> changes.accept((key, value) -> sink.accept(key, encode(value))));
  }

  /** Begins a layer for the later changes, so that {@link #dropLayer} can undo them. */
  void beginLayer() {
    if (layers.size() == 2) {
      for (Pages pages = new Pages(layers.getLast(), FIRST_KEY, null); pages.hasNext(); ) {
        write(
            layers.getFirst(),
            sink -> pages.page.forEach(record -> sink.accept(record.getKey(), record.getValue())));
        pages.page.clear();
      }
      dropLayer();
    }
    layers.add(scratchStores.get());
  }

  void dropLayer() {
    layers.removeLast().close();
  }

  private static void write(KvEngine layer, Consumer<BiConsumer<byte[], byte[]>> records) {
    layer.expedite(); // the group waits for the whole batch
    layer.write(
        new KvWrites() {
          @Override
          public boolean isEmpty() {
            return false;
          }

          @Override
          public void replay(BiConsumer<byte[], byte[]> sink) {
            records.accept(sink);
          }
        });
  }

  /** Returns the key's value, {@link KvEngine#ABSENT} if it is deleted, or null if unchanged. */
  byte @Nullable [] get(byte[] key) {
    for (int i = layers.size() - 1; i >= 0; i--) {
      byte[] stored = layers.get(i).get(key);
      if (stored != null) {
        return decode(stored);
      }
    }
    return null;
  }

  /** Visits what {@code below} finds in {@code [from, to)}, as the layers have changed it. */
  void scan(byte[] from, byte @Nullable [] to, Consumer<Visitor> below, Visitor visitor) {
    Consumer<Visitor> merged = below;
    for (KvEngine layer : layers) {
      Consumer<Visitor> older = merged;
      merged = above -> MergingIterator.scan(decoded(new Pages(layer, from, to)), older, above);
    }
    merged.accept(visitor);
  }

  /** Passes each key once, in order. */
  @Override
  public void replay(BiConsumer<byte[], byte[]> sink) {
    MergingIterator.scan(
        new Pages(layers.getLast(), FIRST_KEY, null),
        visitor -> {
          if (layers.size() > 1) {
            layers.getFirst().scan(FIRST_KEY, visitor);
          }
        },
        (key, stored) -> {
          sink.accept(key, decode(stored));
          return true;
        });
  }

  /** Discards all changes. The object can be used again. */
  @Override
  public void close() {
    while (!layers.isEmpty()) {
      dropLayer();
    }
  }

  private static byte[] encode(byte[] value) {
    if (KvEngine.isAbsent(value)) {
      return DELETED;
    }
    byte[] stored = Arrays.copyOf(value, value.length + 1);
    stored[value.length] = PUT;
    return stored;
  }

  private static byte[] decode(byte[] stored) {
    int last = stored.length - 1;
    return stored[last] == PUT ? Arrays.copyOf(stored, last) : KvEngine.ABSENT;
  }

  private static Iterator<Map.Entry<byte[], byte[]>> decoded(Pages pages) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return pages.hasNext();
      }

      @Override
      public Map.Entry<byte[], byte[]> next() {
        Map.Entry<byte[], byte[]> record = pages.next();
        return Map.entry(record.getKey(), decode(record.getValue()));
      }
    };
  }

  /** Iterates over a range of a layer, which it reads a page at a time. */
  private static final class Pages implements Iterator<Map.Entry<byte[], byte[]>> {
    private final KvEngine layer;
    private final byte @Nullable [] to;
    private final Queue<Map.Entry<byte[], byte[]>> page = new ArrayDeque<>();
    private int pageBytes = FIRST_PAGE_BYTES;
    private long bytesLeft;

    /** Where the next page begins, or null if there is none. */
    private byte @Nullable [] next;

    Pages(KvEngine layer, byte[] from, byte @Nullable [] to) {
      this.layer = layer;
      this.next = from;
      this.to = to;
    }

    @Override
    public boolean hasNext() {
      byte[] from = next;
      if (page.isEmpty() && from != null) {
        next = null;
        bytesLeft = pageBytes;
        pageBytes = Math.min(2 * pageBytes, MAX_PAGE_BYTES);
        layer.scan(from, to, this::visit);
      }
      return !page.isEmpty();
    }

    private boolean visit(byte[] key, byte[] value) {
      page.add(Map.entry(key, value));
      bytesLeft -= RECORD_OVERHEAD_BYTES + key.length + value.length;
      next = bytesLeft > 0 ? null : RecordKeys.after(key);
      return next == null;
    }

    @Override
    public Map.Entry<byte[], byte[]> next() {
      var _ = hasNext();
      return page.remove();
    }
  }
}
