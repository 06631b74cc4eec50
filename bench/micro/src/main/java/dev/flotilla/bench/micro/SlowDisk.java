package dev.flotilla.bench.micro;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.assembly.RaftNode;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.SystemClock;
import dev.flotilla.raft.env.SystemStreams;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * What a slow disk costs a node's other groups. One node has cold groups, whose engines wait before
 * each read, and one group whose data is in memory. Each group has one client that reads.
 */
public final class SlowDisk {
  private static final long READ_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long RUN_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
  private static final int CACHED_GROUP = 1;
  private static final byte[] GET =
      Query.newBuilder()
          .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8("key")))
          .build()
          .toByteArray();

  private SlowDisk() {}

  public static void main(String[] arguments) throws IOException {
    measure(4, 0); // warms the code up
    System.out.printf(
        "%7s %11s %12s %13s %13s%n",
        "threads", "cold groups", "cold reads/s", "cached p50 ms", "cached p99 ms");
    for (int[] row : new int[][] {{1, 0}, {1, 3}, {4, 3}, {1, 12}, {4, 12}, {16, 12}}) {
      System.out.println(measure(row[0], row[1]));
    }
  }

  private static String measure(int threads, int coldGroups) throws IOException {
    Path folder = Files.createTempDirectory("flotilla-slow-disk-");
    List<Long> latencies = new ArrayList<>();
    AtomicLong coldReads = new AtomicLong();
    try (RaftNode node = start(folder, threads, CACHED_GROUP + coldGroups);
        ExecutorService clients = Executors.newCachedThreadPool()) {
      for (int group = 1; group <= CACHED_GROUP + coldGroups; group++) {
        node.leaderOf(group).join();
        node.query(group, GET).join();
      }
      long endNanos = System.nanoTime() + RUN_NANOS;
      for (int i = 1; i <= coldGroups; i++) {
        int group = CACHED_GROUP + i;
        clients.execute(() -> {
          while (System.nanoTime() < endNanos) {
            node.query(group, GET).join();
            coldReads.incrementAndGet();
          }
        });
      }
      while (System.nanoTime() < endNanos) {
        LockSupport.parkNanos(PAUSE_NANOS);
        long startedNanos = System.nanoTime();
        node.query(CACHED_GROUP, GET).join();
        latencies.add(System.nanoTime() - startedNanos);
      }
    } finally {
      FileTree.delete(folder);
    }
    Collections.sort(latencies);
    return "%7d %11d %12.0f %13.2f %13.2f"
        .formatted(
            threads,
            coldGroups,
            coldReads.get() * 1e9 / RUN_NANOS,
            latencies.get(latencies.size() / 2) / 1e6,
            latencies.get(latencies.size() * 99 / 100) / 1e6);
  }

  private static RaftNode start(Path folder, int threads, int groups) throws IOException {
    return RaftNode.start(
        new NodeOptions(
            1,
            "n1",
            "slow-disk",
            Map.of(1, "n1:1"),
            RaftOptions.DEFAULT,
            WalOptions.DEFAULT,
            SnapshotExchange.Options.DEFAULT,
            NodeOptions.Limits.DEFAULT,
            threads),
        new NodeEnvironment(
            new SystemClock(), new NioDisk(folder), new NoPeers(), new SystemStreams()),
        IntStream.rangeClosed(1, groups).mapToObj(SlowDisk::spec).toList(),
        (code, reason, cause) -> System.err.println("error: " + reason));
  }

  private static ReplicaSpec spec(int group) {
    return new ReplicaSpec(
        group,
        "g" + group,
        Membership.ofVoters(Set.of(1)),
        true,
        ReplicaSpec.DEFAULT_MAX_COMMAND_BYTES,
        directory -> {
          KvEngine engine = new InMemoryEngine(new DiscardingDisk(), directory);
          return new KvStateMachine(
              group == CACHED_GROUP ? engine : slow(engine),
              new KvOptions(1, List.of(new SlotRange(0, Slots.COUNT))));
        });
  }

  private static KvEngine slow(KvEngine engine) {
    return (KvEngine)
        Proxy.newProxyInstance(
            KvEngine.class.getClassLoader(),
            new Class<?>[] {KvEngine.class},
            (_, method, arguments) -> {
              if (method.getName().equals("get")) {
                TimeUnit.NANOSECONDS.sleep(READ_NANOS);
              }
              return method.invoke(engine, arguments);
            });
  }

  private static final class NoPeers implements Transport {
    @Override
    public void start(Receiver receiver) {}

    @Override
    public void send(int toNode, MessageBatch batch) {}

    @Override
    public boolean sendBulk(int toNode, BulkMessage message) {
      return false;
    }

    @Override
    public void close() {}
  }
}
