package dev.flotilla.bench.micro;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What one replica's engine costs when its data outgrows its memory: processor time, and bytes
 * written and read for each operation. It has the caches of a node with 512 MiB or 1 GiB. Linux
 * only.
 */
public final class EngineCosts {
  private static final int VALUE_BYTES = 256;
  private static final int RECORD_BYTES = 16 + VALUE_BYTES;
  private static final int BATCH = 100;

  /** A node flushes when it compacts its log, by default after 16 MiB. */
  private static final int WRITES_PER_FLUSH = 50_000;

  /** Enough for two compactions of level 0. */
  private static final int OVERWRITES = 1_300_000;

  private static final int READS = 500_000;

  private final KvStateMachine machine;
  private final Path folder;
  private final int keys;
  private final SplittableRandom random = new SplittableRandom(7);
  private long seq = 1_000;
  private long clockMillis = Replicas.STAMP_MILLIS;
  private long longestApplyNanos;

  private EngineCosts(KvStateMachine machine, Path folder, int keys) {
    this.machine = machine;
    this.folder = folder;
    this.keys = keys;
  }

  /** The arguments are the number of keys, and the node's memory in MiB: 512 or 1024. */
  public static void main(String[] arguments) throws IOException {
    int keys = arguments.length == 0 ? 3_000_000 : Integer.parseInt(arguments[0]);
    int memory = arguments.length < 2 ? 512 : Integer.parseInt(arguments[1]);
    if (memory != 512 && memory != 1024) {
      throw new IllegalArgumentException("the memory is 512 or 1024, not " + memory);
    }
    long cache = (memory == 512 ? 84L : 222L) << 20;
    int writeBackBytes = (memory / 16 - 4) << 20;
    Path folder = Files.createTempDirectory("flotilla-engine-");
    try (RocksDbResources resources =
            new RocksDbResources(new RocksDbResources.Options(cache, cache / 2, cache / 4, 1, 1));
        ExecutorService flushes = Executors.newSingleThreadExecutor();
        ScheduledExecutorService reclaims = Executors.newSingleThreadScheduledExecutor();
        KvStateMachine machine =
            new KvStateMachine(
                new WriteBackEngine(
                    new RocksDbEngine(folder, "state", resources),
                    flushes,
                    writeBackBytes,
                    KvStateMachine.SCANNED_PREFIX),
                new KvOptions(1, List.of(new SlotRange(0, Slots.COUNT))))) {
      var _ = reclaims.scheduleWithFixedDelay(resources::reclaimSpace, 1, 15, TimeUnit.SECONDS);
      new EngineCosts(machine, folder, keys).run();
    } finally {
      FileTree.delete(folder);
    }
  }

  private void run() throws IOException {
    apply(List.of(machine.wake().orElseThrow().command()));
    System.out.printf(
        "%-10s %12s %14s %14s %12s %18s%n",
        "", "CPU µs/op", "written/data", "bytes read/op", "disk/data", "longest apply ms");
    measure("load", keys, () -> write(keys, false));
    measure("overwrite", OVERWRITES, () -> write(OVERWRITES, true));
    measure("read", READS, () -> read(READS));
  }

  private void measure(String name, int operations, Runnable phase) throws IOException {
    long nanos = processorNanos();
    long written = io("wchar");
    long read = io("rchar");
    longestApplyNanos = 0;
    phase.run();
    System.out.printf(
        "%-10s %12.1f %14.2f %14d %12.2f %18d%n",
        name,
        (processorNanos() - nanos) / 1e3 / operations,
        (io("wchar") - written) / ((double) operations * RECORD_BYTES),
        (io("rchar") - read) / operations,
        diskBytes() / ((double) keys * RECORD_BYTES),
        longestApplyNanos / 1_000_000);
  }

  private void write(int count, boolean existing) {
    byte[] value = new byte[VALUE_BYTES];
    for (int done = 0; done < count; done += BATCH) {
      List<byte[]> entry = new ArrayList<>(BATCH);
      for (int i = 0; i < BATCH; i++) {
        random.nextBytes(value);
        ByteString key = key(existing ? random.nextInt(keys) : done + i);
        entry.add(SetCommands.command(key, ByteString.copyFrom(value), seq++).toByteArray());
      }
      apply(entry);
      if (done % WRITES_PER_FLUSH == 0) {
        machine.flushAsync();
      }
    }
  }

  private void read(int count) {
    for (int i = 0; i < count; i++) {
      Query get =
          Query.newBuilder()
              .setGet(
                  Get.newBuilder().setKey(key(random.nextInt(keys))).setMaxValueBytes(VALUE_BYTES))
              .build();
      if (machine.query(get.toByteArray(), clockMillis).length < VALUE_BYTES) {
        throw new IllegalStateException("a key that was written is absent");
      }
    }
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key-" + (100_000_000_000L + number));
  }

  private void apply(List<byte[]> entry) {
    long index = machine.applied().index() + 1;
    long began = System.nanoTime();
    machine.apply(List.of(new CommittedEntry(index, Replicas.TERM, ++clockMillis, entry)));
    longestApplyNanos = Math.max(longestApplyNanos, System.nanoTime() - began);
  }

  private long diskBytes() throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private static long processorNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }

  /** Bytes that this process has passed to or got from system calls, page cache included. */
  private static long io(String counter) throws IOException {
    return Files.readAllLines(Path.of("/proc/self/io")).stream()
        .filter(line -> line.startsWith(counter))
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
        .sum();
  }
}
