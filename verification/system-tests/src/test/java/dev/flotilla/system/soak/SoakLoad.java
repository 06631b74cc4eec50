package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.KeyspaceEntry;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.proto.etcd.v3.CompactionRequest;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A soak workload that imitates months of use in rounds. Each round removes its temporary keys. */
final class SoakLoad implements AutoCloseable {
  static final int STABLE_KEYS = 500;
  private static final int STABLE_BYTES = 16_000;
  private static final int JOBS = 400;
  private static final int JOB_BYTES = 8_000;
  private static final int SESSIONS = 200;
  private static final int LOCKS = 200;
  private static final int SHORT_CLIENTS = 6;
  private static final int THREADS = 16;

  /** The total size of the permanent values, sharded and in the etcd keyspace. */
  static final long LIVE_BYTES = 2L * STABLE_KEYS * STABLE_BYTES;

  private final List<String> stableValues =
      Stream.generate(() -> text(STABLE_BYTES)).limit(STABLE_KEYS).toList();
  private final String[] nodes;
  private final FlotillaClient client;
  private final Keyspace keyspace;
  private final ManagedChannel channel;
  private final KVGrpc.KVBlockingStub etcd;
  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);

  SoakLoad(ProcessFile cluster) {
    nodes = cluster.nodes().stream().map(ProcessFile.NodeEntry::grpc).toArray(String[]::new);
    client = connect();
    keyspace = client.keyspace();
    channel = SuiteSecurity.channel(cluster.balancer().etcd(), Party.ADMIN);
    etcd = KVGrpc.newBlockingStub(channel);
  }

  private FlotillaClient connect() {
    return SuiteSecurity.client(nodes).timeout(Duration.ofSeconds(60)).connect();
  }

  /** Text that compression hardly shortens. */
  private static String text(int length) {
    byte[] bytes = new byte[length / 4 * 3];
    ThreadLocalRandom.current().nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  private void inParallel(int count, IntConsumer task) {
    CompletableFuture.allOf(
            IntStream.range(0, count)
                .mapToObj(i -> CompletableFuture.runAsync(() -> task.accept(i), threads))
                .toArray(CompletableFuture[]::new))
        .join();
  }

  void writeStableKeys() {
    inParallel(
        STABLE_KEYS,
        i -> {
          client.put("config/" + i, stableValues.get(i));
          keyspace.put("config/" + i, stableValues.get(i));
        });
  }

  void assertStableKeysAreIntact() {
    assertThat(IntStream.range(0, STABLE_KEYS).filter(i -> !isIntact(i)))
        .as("stable keys that are lost or changed")
        .isEmpty();
  }

  private boolean isIntact(int stableKey) {
    Optional<String> written = Optional.of(stableValues.get(stableKey));
    return client.get("config/" + stableKey).map(StoredValue::text).equals(written)
        && keyspace.get("config/" + stableKey).map(KeyspaceEntry::text).equals(written);
  }

  void round(int round) {
    inParallel(
        SESSIONS,
        i ->
            client.execute(
                Request.put("session/" + round + "-" + i, text(400)).ttl(Duration.ofSeconds(1))));
    inParallel(
        SHORT_CLIENTS,
        _ -> {
          try (FlotillaClient once = connect()) {
            once.add("visits", 1);
          }
        });
    inParallel(LOCKS, i -> keyspace.lock("lock/" + i % 8).close());
    IntFunction<String> job = i -> "queue/%09d".formatted((long) round * JOBS + i);
    inParallel(
        JOBS,
        i -> {
          client.put(job.apply(i), text(JOB_BYTES));
          keyspace.put(job.apply(i), text(JOB_BYTES));
        });
    inParallel(
        JOBS,
        i -> assertThat(client.delete(job.apply(i)) && keyspace.delete(job.apply(i))).isTrue());
    long revision = etcd.range(prefix("queue/").build()).getHeader().getRevision();
    etcd.compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    Awaitility.await("sessions expire")
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .until(() -> client.scan("session/").findAny().isEmpty());
    assertThat(client.add("visits", 0)).isEqualTo((round + 1L) * SHORT_CLIENTS);
  }

  static RangeRequest.Builder prefix(String prefix) {
    ByteString start = ByteString.copyFromUtf8(prefix);
    return RangeRequest.newBuilder().setKey(start).setRangeEnd(KeyInterval.afterPrefix(start));
  }

  /**
   * Runs reads of sharded keys and the etcd keyspace whose results must be the same after every
   * round.
   */
  void read() {
    assertThat(client.scan("config/1").count()).isEqualTo(111);
    assertThat(etcd.range(prefix("config/1").setKeysOnly(true).build()).getKvsCount())
        .isEqualTo(111);
    for (String drained : List.of("queue/", "session/", "lock/")) {
      assertThat(client.scan(drained).findAny()).isEmpty();
      assertThat(etcd.range(prefix(drained).setLimit(1).build()).getCount()).isZero();
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    channel.shutdownNow();
    client.close();
  }
}
