package dev.flotilla.bench.micro;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.slot.SlotRange;
import dev.flotilla.slot.Slots;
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
 * written and read for each operation. It has the caches of a node with 512 MiB. Linux only.
 */
public final class EngineCosts {
  private static final int VALUE_BYTES = 256;
  private static final int RECORD_BYTES = 16 + VALUE_BYTES;
  private static final int BATCH = 100;

  /** A node flushes when it compacts its log, by default after 16 MiB. */
  private static final int WRITES_PER_FLUSH = 50_000;

  private static final RocksDbResources.Options SMALLEST_NODE =
      new RocksDbResources.Options(84 << 20, 42 << 20, 8 << 20, 1, 1);
  private static final int WRITE_BACK_BYTES = 28 << 20;

  private final KvStateMachine machine;
  private final Path folder;
  private final int keys;
  private final SplittableRandom random = new SplittableRandom(7);
  private long seq = 1_000;
  private long clockMillis = Replicas.STAMP_MILLIS;

  private EngineCosts(KvStateMachine machine, Path folder, int keys) {
    this.machine = machine;
    this.folder = folder;
    this.keys = keys;
  }

  /** The argument is the number of keys. */
  public static void main(String[] arguments) throws IOException {
    int keys = arguments.length == 0 ? 3_000_000 : Integer.parseInt(arguments[0]);
    Path folder = Files.createTempDirectory("flotilla-engine-");
    try (RocksDbResources resources = new RocksDbResources(SMALLEST_NODE);
        ExecutorService flushes = Executors.newSingleThreadExecutor();
        ScheduledExecutorService reclaims = Executors.newSingleThreadScheduledExecutor();
        KvStateMachine machine =
            new KvStateMachine(
                new WriteBackEngine(
                    new RocksDbEngine(folder, "state", resources),
                    flushes,
                    WRITE_BACK_BYTES,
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
        "%-10s %12s %14s %14s %12s%n",
        "", "CPU µs/op", "written/data", "bytes read/op", "disk/data");
    measure("load", keys, () -> write(keys, false));
    measure("overwrite", keys / 4, () -> write(keys / 4, true));
    measure("read", keys / 4, () -> read(keys / 4));
  }

  private void measure(String name, int operations, Runnable phase) throws IOException {
    long nanos = processorNanos();
    long written = io("wchar");
    long read = io("rchar");
    phase.run();
    System.out.printf(
        "%-10s %12.1f %14.2f %14d %12.2f%n",
        name,
        (processorNanos() - nanos) / 1e3 / operations,
        (io("wchar") - written) / ((double) operations * RECORD_BYTES),
        (io("rchar") - read) / operations,
        diskBytes() / ((double) keys * RECORD_BYTES));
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
    machine.apply(List.of(new CommittedEntry(index, Replicas.TERM, ++clockMillis, entry)));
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
