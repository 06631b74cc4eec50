package dev.flotilla.kv.engine;

import dev.flotilla.kv.engine.KvEngine.KvWrites;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/**
 * Writes a batch of any size to RocksDB atomically. A write batch and a memtable would each hold it
 * whole, so its records are written to table files, which one change of the manifest adds.
 */
final class RocksDbIngestion implements AutoCloseable {
  /** Before compression. A writer keeps its file's index in memory, which long keys make large. */
  private static final long TABLE_BYTES = 32L << 20;

  private static final long BYTES_PER_SYNC = 512 << 10;

  private final EnvOptions fileOptions = new EnvOptions().setBytesPerSync(BYTES_PER_SYNC);
  private final Options options;
  private final Path directory;
  private final List<String> files = new ArrayList<>();
  private @Nullable SstFileWriter table;
  private long tableBytes;
  private long totalBytes;

  /** Carries a failure through a sink, which cannot throw a checked exception. */
  private static final class WriteFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final RocksDBException failure;

    WriteFailure(RocksDBException failure) {
      super(failure);
      this.failure = failure;
    }
  }

  /** {@code directory} is empty and on the database's file system. The caller deletes it. */
  RocksDbIngestion(Options options, Path directory) {
    this.options = options;
    this.directory = directory;
  }

  /** Adds records that are sorted and distinct, durably, and returns their size. */
  long run(RocksDB db, KvWrites sorted) throws RocksDBException {
    try {
      sorted.replay(this::add);
    } catch (WriteFailure e) {
      throw e.failure;
    }
    finishTable();
    try (IngestExternalFileOptions ingestion = new IngestExternalFileOptions()) {
      db.ingestExternalFile(files, ingestion.setMoveFiles(true));
    }
    return totalBytes;
  }

  private void add(byte[] key, byte[] value) {
    try {
      if (table == null) {
        files.add(directory.resolve(files.size() + ".sst").toString());
        table = new SstFileWriter(fileOptions, options);
        table.open(files.getLast());
      }
      if (KvEngine.isAbsent(value)) {
        table.delete(key);
      } else {
        table.put(key, value);
      }
      tableBytes += key.length + value.length;
      if (tableBytes >= TABLE_BYTES) {
        finishTable();
      }
    } catch (RocksDBException e) {
      throw new WriteFailure(e);
    }
  }

  private void finishTable() throws RocksDBException {
    if (table != null) {
      table.finish();
      table.close();
      table = null;
      totalBytes += tableBytes;
      tableBytes = 0;
    }
  }

  @Override
  public void close() {
    if (table != null) {
      table.close();
    }
    fileOptions.close();
  }
}
