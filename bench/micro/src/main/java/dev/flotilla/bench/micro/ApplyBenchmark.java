package dev.flotilla.bench.micro;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures applying an entry with 64 SETs from one client. Each SET updates a key's record and the
 * client's session in the key's slot. RocksDB flushes and compacts in the background.
 */
public class ApplyBenchmark extends MicroBenchmark {

  /** The storage engine behind the write-back cache. */
  public enum Engine {
    ROCKSDB,
    /** A tree on the heap. */
    MEMORY
  }

  private static final int RECORD_BYTES = 64 << 20;

  /** Number of distinct commands, used cyclically. */
  private static final int COMMANDS = 32_768;

  @Param Engine engine = Engine.MEMORY;

  @Param("100000")
  int keys;

  private Path folder;
  private RocksDbResources resources;
  private ExecutorService flushExecutor;
  private KvStateMachine machine;
  private SetCommands commands;
  private long clockMillis = Replicas.STAMP_MILLIS;

  @Setup
  public void open() throws IOException {
    folder = Files.createTempDirectory("flotilla-micro-");
    resources = new RocksDbResources();
    flushExecutor = Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
    KvEngine store =
        switch (engine) {
          case ROCKSDB -> new RocksDbEngine(folder, "state", resources);
          case MEMORY -> new InMemoryEngine(new DiscardingDisk(), "state");
        };
    machine =
        new KvStateMachine(
            new WriteBackEngine(
                store,
                engine == Engine.ROCKSDB ? flushExecutor : Runnable::run,
                RECORD_BYTES,
                KvStateMachine.SCANNED_PREFIX),
            new KvOptions(1, List.of(new SlotRange(0, Slots.COUNT))));
    apply(List.of(machine.wake().orElseThrow().command()));
    commands = new SetCommands(COMMANDS, keys);
    for (int i = 0; i < COMMANDS; i += BATCH) {
      apply(commands.nextBatch());
    }
  }

  @TearDown
  public void close() throws IOException {
    machine.close();
    flushExecutor.close();
    resources.close();
    FileTree.delete(folder);
  }

  @Benchmark
  public List<List<byte[]>> apply() {
    return apply(commands.nextBatch());
  }

  private List<List<byte[]>> apply(List<byte[]> entry) {
    return machine.apply(
        List.of(
            new CommittedEntry(
                machine.applied().index() + 1, Replicas.TERM, ++clockMillis, entry)));
  }
}
