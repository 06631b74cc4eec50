package dev.flotilla.bench.micro;

import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogIdentity;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.log.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures appends to the write-ahead log, with one sync per batch. Includes creating the entries.
 * As in a node, another thread allocates segments, and the log is compacted.
 */
public class LogAppendBenchmark extends MicroBenchmark {

  /** The log's storage. */
  public enum Medium {
    /** {@link DiscardingDisk}: no I/O. */
    NONE,
    /** A local directory, with fsync. */
    DISK
  }

  /** When the log exceeds this many entries, half of them are compacted. */
  private static final int KEPT = 65_536;

  @Param({"1", "64"})
  int entries;

  @Param Medium medium = Medium.NONE;

  private final byte[] payload = new byte[VALUE_BYTES];
  private Path folder;
  private ExecutorService background;
  private WriteAheadLog log;
  private GroupLog group;
  private long last;

  @Setup
  public void open() throws IOException {
    folder = Files.createTempDirectory("flotilla-micro-");
    background = Executors.newSingleThreadExecutor();
    Disk disk =
        switch (medium) {
          case NONE -> new DiscardingDisk();
          case DISK -> new NioDisk(folder);
        };
    log =
        WriteAheadLog.open(
            disk, "log", new LogIdentity(1, 7), WalOptions.DEFAULT, background::execute);
    group = log.create(Replicas.GROUP, Replicas.base());
    log.sync();
  }

  @TearDown
  public void close() throws IOException {
    log.close();
    background.close();
    FileTree.delete(folder);
  }

  @Benchmark
  public long append() throws IOException {
    group.append(Replicas.entriesAfter(last, entries, payload));
    last += entries;
    log.sync();
    if (last - group.base().index() > KEPT) {
      group.compactTo(new SnapshotMeta(last - KEPT / 2, Replicas.TERM, group.base().membership()));
    }
    return log.syncs();
  }
}
