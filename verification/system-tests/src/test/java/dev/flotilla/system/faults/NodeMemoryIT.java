package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.Lease;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.common.net.Network;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.faults.DepartingClient.Departure;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Nodes of little memory survive what Java clients may do, and release what those held. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class NodeMemoryIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Map<String, String> LEAST_MEMORY = Map.of("FLOTILLA_MEMORY", "512MiB");
  private static final String VALUE = "x".repeat(1_000_000);
  private static final int CLIENTS = 50;
  private static final int WATCHERS = 5_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private ProcessCluster describe(int nodes, int groups) throws IOException {
    ClusterBuilder builder = ClusterBuilder.in(temp.resolve("data")).nodes(nodes);
    for (int group = 1; group <= groups; group++) {
      builder.group("g" + group, nodes == 1 ? "n1" : "n1, n2, n3");
    }
    return builder.processes();
  }

  private static FlotillaClient connect(ProcessCluster cluster) {
    return FlotillaClient.builder(cluster.grpcAddress(1))
        .connectTimeout(TIMEOUT)
        .timeout(TIMEOUT)
        .connect();
  }

  /** Returns the sum of the first node's series that begin with the given text. */
  private static double metric(ProcessCluster cluster, String series) {
    return await()
        .atMost(TIMEOUT)
        .until(
            () -> cluster.admin().page(cluster.httpAddress(1), "/metrics").orElse(""),
            page -> !page.isEmpty())
        .lines()
        .filter(line -> line.startsWith("flotilla_" + series))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum)
        .orElseThrow();
  }

  @Test
  void fiveThousandWatchersAllGetALargeValue() throws Exception {
    List<FlotillaClient> clients = new ArrayList<>();
    try (ProcessCluster cluster = describe(1, 1);
        ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.node(1).start(Map.of("FLOTILLA_MEMORY", "1GiB"));
      try {
        for (int i = 0; i < CLIENTS; i++) {
          clients.add(connect(cluster));
        }
        String position = clients.getFirst().watch("large").position();
        List<Future<Boolean>> received = new ArrayList<>();
        for (int i = 0; i < WATCHERS; i++) {
          // The node serves the value to only a few watchers at a time.
          ShardedWatch watch =
              clients.get(i % CLIENTS).watch("large", position).maxLag(TIMEOUT.multipliedBy(2));
          received.add(readers.submit(() -> receivesTheValue(watch)));
        }
        await().atMost(TIMEOUT).until(() -> metric(cluster, "raft_proposals_pending") >= WATCHERS);

        clients.getFirst().put("large", VALUE);

        for (Future<Boolean> watcher : received) {
          assertThat(watcher.get()).isTrue();
        }
      } finally {
        clients.forEach(FlotillaClient::close);
      }
    }
  }

  private static boolean receivesTheValue(ShardedWatch watch) {
    try (watch) {
      return watch.next(TIMEOUT).getFirst() instanceof Change.Put put
          && put.entry().bytes().length == VALUE.length();
    }
  }

  @Test
  void clientsThatLeaveInAnyWayLeaveNothingCounted() throws Exception {
    Get.Builder get =
        Get.newBuilder().setKey(ByteString.copyFromUtf8("large")).setMaxValueBytes(-1);
    ByteString readValue = Query.newBuilder().setGet(get).build().toByteString();
    ByteString readState = HistoryReader.REVISION_RANGE_QUERY.toByteString();
    ReadConsistency stale = ReadConsistency.READ_CONSISTENCY_STALE;
    try (ProcessCluster cluster = describe(1, 1);
        Network network = new Network(1)) {
      cluster.node(1).start(LEAST_MEMORY);
      int port = cluster.config().nodes().getFirst().grpc().listen().port();
      try (FlotillaClient bystander = connect(cluster)) {
        bystander.put("large", VALUE);
        for (Departure departure : Departure.values()) {
          try (var leaving = new DepartingClient(port, cluster.config().clusterId(), network)) {
            for (int i = 0; i < 3_000; i++) {
              leaving.client.query(1, readState, stale, Long.MAX_VALUE, null, 600_000, _ -> {});
            }
            await().atMost(TIMEOUT).until(() -> metric(cluster, "raft_proposals_pending") >= 3_000);
            leaving.stopReading();
            for (int i = 0; i < 100; i++) {
              leaving.client.query(1, readValue, stale, 0, null, 600_000, _ -> {});
            }
            await().atMost(TIMEOUT).until(() -> metric(cluster, "node_unread_reply_bytes") > 1e6);
            bystander.put("small", departure.name());

            leaving.leave(departure);

            // The node's own watch of the metadata group stays.
            await(departure.name())
                .atMost(Duration.ofSeconds(30))
                .until(() ->
                    metric(cluster, "raft_proposals_pending") < 10
                        && metric(cluster, "node_unread_reply_bytes") == 0
                        && metric(cluster, "node_memory_bytes{account=\"waiting_reads\"") < 4_096);
          }
        }
      }
    }
  }

  @Test
  void theSmallestNodeDeletesTheMostKeysOfOneRevision() throws Exception {
    ClusterBuilder builder = ClusterBuilder.in(temp.resolve("data")).nodes(1).group("g1", "n1");
    try (ProcessCluster cluster = builder.keyspace("etcd", 2, "n1").processes()) {
      cluster.node(1).start(LEAST_MEMORY);
      try (FlotillaClient client = connect(cluster)) {
        Keyspace keyspace = client.keyspace();
        try (Lease lease = keyspace.lease(TIMEOUT);
            ExecutorService writers = Executors.newFixedThreadPool(200)) {
          List<Callable<Long>> puts =
              IntStream.range(0, 100_000)
                  .<Callable<Long>>mapToObj(
                      i -> () -> keyspace.put("/registry/events/" + i, "x".repeat(200), lease))
                  .toList();
          for (Future<Long> put : writers.invokeAll(puts)) {
            assertThat(put.get()).isPositive();
          }
        }

        assertThat(keyspace.list("/registry/events/9999")).isEmpty();
      }
    }
  }

  /** Writes values of 4 MB to keys that are spread over the groups. */
  private static void writeLargest(FlotillaClient client, int keys) {
    byte[] value = new byte[4_000_000];
    for (int i = 0; i < keys; i++) {
      client.execute(Request.put("key" + i, value));
    }
  }

  @Test
  void theSmallestNodeWith128GroupsTakesLargeValuesAndStartsAgain() throws Exception {
    try (ProcessCluster cluster = describe(1, 128)) {
      ServerProcess node = cluster.node(1);
      node.start(LEAST_MEMORY);
      try (FlotillaClient client = connect(cluster)) {
        writeLargest(client, 50);
        node.kill();
        node.start(LEAST_MEMORY);
        for (int i = 0; i < 50; i++) {
          assertThat(client.get("key" + i)).isPresent();
        }
      }
    }
  }

  @Test
  void theSmallestNodeCatchesUpInTwelveGroupsAtOnce() throws Exception {
    try (ProcessCluster cluster = describe(3, 12)) {
      cluster.nodes().forEach(node -> node.start(LEAST_MEMORY));
      try (FlotillaClient client = connect(cluster)) {
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> client.scan("").count() == 0);
        cluster.awaitEqualHashes();
        cluster.node(3).kill();
        writeLargest(client, 50);
      }
      cluster.node(3).start(LEAST_MEMORY);
      await()
          .atMost(TIMEOUT)
          .until(() -> cluster.admin().page(cluster.httpAddress(3), "/readyz").isPresent());

      cluster.awaitEqualHashes();
      assertThat(cluster.nodes()).allMatch(ServerProcess::isAlive);
    }
  }
}
