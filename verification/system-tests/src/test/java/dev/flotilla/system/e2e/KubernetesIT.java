package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.testing.FreePorts;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Runs a real kube-apiserver on the cluster, with Kubernetes events in a second group. The server
 * must survive a leader crash, and a restart with lists that exceed the maximum response size.
 *
 * <p>{@code -Dflotilla.kubernetes.pods=150000} tests the largest cluster that Kubernetes supports.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class KubernetesIT {
  /** The default exceeds the page size of 10,000 that the API server uses at startup. */
  private static final int PODS = Integer.getInteger("flotilla.kubernetes.pods", 11_000);

  private static final int SECRETS = 100;
  private static final int SECRET_BYTES = 700_000;
  private static final String API = "/api/v1/namespaces/default/";

  @TempDir private Path temp;

  @Test
  void theApiServerLivesThroughALeadersDeathAndItsOwnRestart(TestReporter figures)
      throws Exception {
    Optional<Path> program = KubeApiServer.find();
    assumeTrue(program.isPresent(), "kube-apiserver is missing; name it in KUBE_APISERVER");
    assumeTrue(!SuiteSecurity.ON, "the server is started without a client certificate");
    String events = "127.0.0.1:" + KubeApiServer.freePort();
    try (TestCluster cluster =
            ClusterBuilder.in(withEventsGroup(events)).up("--processes", "--groups", "1");
        KubeApiServer server =
            new KubeApiServer(
                program.get(), temp.resolve("kube"), cluster.file().balancer().etcd(), events)) {
      server.start();
      Awaitility.await("the default namespace")
          .atMost(Duration.ofMinutes(1))
          .until(() -> server.send("GET", "/api/v1/namespaces/default", "").statusCode() == 200);
      byte[] secret = new byte[SECRET_BYTES];
      new Random(1).nextBytes(secret);
      String data = Base64.getEncoder().encodeToString(secret);
      for (int i = 0; i < SECRETS; i++) {
        server.call(
            "POST",
            API + "secrets",
            "{\"metadata\":{\"name\":\"s%d\"},\"data\":{\"d\":\"%s\"}}".formatted(i, data));
      }
      server.call(
          "POST",
          API + "events",
          """
          {"metadata":{"name":"e"},"involvedObject":{"namespace":"default"},"reason":"Tested"}\
          """);
      server.call(
          "POST",
          API + "pods",
          """
          {"metadata":{"name":"pod-0000000","annotations":{"filler":"%s"}},
           "spec":{"containers":[{"name":"c","image":"none"}]}}\
          """
              .formatted(data.substring(0, 3_000)));

      watchThroughALeadersDeath(cluster, server);

      server.kill();
      copyPod(cluster.file().balancer().etcd());
      long beginNanos = System.nanoTime();
      server.start();

      assertThat(count(server, "secrets")).isEqualTo(SECRETS);
      assertThat(count(server, "pods")).isEqualTo(PODS);
      figures.publishEntry(
          "restarted and listed %d pods and %d Secrets in %d s"
              .formatted(
                  PODS, SECRETS, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beginNanos)));
      assertThat(
              server.call("GET", API + "secrets/s99", "").at("/data/d").stringValue().equals(data))
          .isTrue();
      assertThat(server.call("GET", API + "events/e", "").get("reason").stringValue())
          .isEqualTo("Tested");
      try (FlotillaClient client =
          SuiteSecurity.client(cluster.file().nodes().getFirst().grpc()).connect()) {
        assertThat(client.keyspace("events").get("/registry/events/default/e")).isPresent();
        assertThat(client.keyspace("etcd").list("/registry/events/")).isEmpty();
      }
    }
  }

  /** A data directory whose cluster file has a second group for etcd's clients. */
  private Path withEventsGroup(String address) throws IOException, InterruptedException {
    Path directory = Files.createDirectory(temp.resolve("data"));
    new DataDirectory(directory).prepare(new LocalLayout(FreePorts.base(), 1, 3), Overrides.none());
    Path file = directory.resolve("flotilla.yaml");
    Files.writeString(
        file,
        Files.readString(file)
            .replace(
                "\nnodes:\n",
                "\n- {name: events, id: 1003, kind: mvcc, nodes: [n1, n2, n3]}\nnodes:\n")
            .replace(
                "\nbalancer:\n",
                "\nbalancer:\n  namespaces: [{group: events, etcd: \"" + address + "\"}]\n"));
    return directory;
  }

  private static void watchThroughALeadersDeath(TestCluster cluster, KubeApiServer server)
      throws Exception {
    String version =
        server.call("GET", API + "configmaps", "").at("/metadata/resourceVersion").stringValue();
    List<String> names = IntStream.range(0, 20).mapToObj(i -> "map-" + i).toList();
    try (Stream<JsonNode> watch =
        server.watch(API + "configmaps?watch=1&timeoutSeconds=180&resourceVersion=" + version)) {
      String leader = cluster.awaitLeaderOf("etcd");
      for (String name : names) {
        if (name.equals("map-10")) {
          cluster.kill(leader);
        }
        // As Kubernetes' own clients do, repeats a request whose outcome is unknown.
        Awaitility.await(name)
            .atMost(Duration.ofMinutes(1))
            .pollDelay(Duration.ZERO)
            .until(
                () ->
                    server
                        .send(
                            "POST",
                            API + "configmaps",
                            "{\"metadata\":{\"name\":\"" + name + "\"}}")
                        .statusCode(),
                status -> status == 201 || status == 409);
      }
      assertThat(
              watch
                  .limit(names.size())
                  .map(event -> event.at("/object/metadata/name").asString(event.toString())))
          .containsExactlyElementsOf(names);
      cluster.startNode(leader);
    }
  }

  /** Stores copies of the first pod under other names, which is far quicker than creating them. */
  private static void copyPod(String etcd) {
    ManagedChannel channel = SuiteSecurity.channel(etcd, Party.USER);
    try {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      KeyValue first =
          kv.range(
                  RangeRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("/registry/pods/default/pod-0000000"))
                      .build())
              .getKvs(0);
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 1; i < PODS; i++) {
        txn.addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(
                    PutRequest.newBuilder()
                        .setKey(renamed(first.getKey(), i))
                        .setValue(renamed(first.getValue(), i))));
        if (txn.getSuccessCount() == 128 || i == PODS - 1) {
          kv.txn(txn.build());
          txn.clear();
        }
      }
    } finally {
      channel.shutdownNow();
    }
  }

  /** The new name has the same length, so the encoded object stays valid. */
  private static ByteString renamed(ByteString bytes, int number) {
    return ByteString.copyFrom(
        bytes
            .toString(StandardCharsets.ISO_8859_1)
            .replace("pod-0000000", "pod-%07d".formatted(number)),
        StandardCharsets.ISO_8859_1);
  }

  /** Waits until the server has read all objects of a resource into its cache, and counts them. */
  private static int count(KubeApiServer server, String resource) throws Exception {
    String first = API + resource + "?limit=1";
    JsonNode page = server.call("GET", first, "");
    // A watch is refused until the cache is filled.
    String watch =
        API
            + resource
            + "?watch=1&timeoutSeconds=1&resourceVersion="
            + page.at("/metadata/resourceVersion").stringValue();
    Awaitility.await("the cache of " + resource)
        .atMost(Duration.ofMinutes(5))
        .until(() -> server.send("GET", watch, "").statusCode() == 200);
    page = server.call("GET", first, "");
    return page.get("items").size() + page.at("/metadata/remainingItemCount").asInt(0);
  }
}
