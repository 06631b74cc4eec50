package dev.flotilla.kv.engine;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/** A snapshot of RocksDB. It must not be read after it has been closed. */
final class RocksDbSnapshot implements KvEngine.Snapshot {
  private final RocksDB db;
  private final Snapshot snapshot;
  private final ReadOptions options;
  private final Consumer<RocksDbSnapshot> onClose;
  private final Function<RocksDBException, EngineException> failure;
  private final AtomicBoolean closed = new AtomicBoolean();

  RocksDbSnapshot(
      RocksDB db,
      Consumer<RocksDbSnapshot> onClose,
      Function<RocksDBException, EngineException> failure) {
    this.db = db;
    this.snapshot = db.getSnapshot();
    this.options = new ReadOptions().setSnapshot(snapshot);
    this.onClose = onClose;
    this.failure = failure;
  }

  @Override
  public boolean awaitReadable() {
    return !closed.get();
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    try {
      return db.get(options, key);
    } catch (RocksDBException e) {
      throw failure.apply(e);
    }
  }

  @Override
  public void scan(byte[] from, byte[] to, KvEngine.Visitor visitor) {
    if (Arrays.compareUnsigned(from, to) >= 0) {
      return;
    }
    try (Slice bound = new Slice(to);
        ReadOptions bounded = new ReadOptions().setSnapshot(snapshot).setIterateUpperBound(bound);
        RocksIterator iterator = db.newIterator(bounded)) {
      iterator.seek(from);
      while (iterator.isValid() && visitor.visit(iterator.key(), iterator.value())) {
        iterator.next();
      }
      iterator.status();
    } catch (RocksDBException e) {
      throw failure.apply(e);
    }
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      options.close();
      db.releaseSnapshot(snapshot);
      onClose.accept(this);
    }
  }
}
