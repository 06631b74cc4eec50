package dev.flotilla.system.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.common.net.Network;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.SuiteAdmin;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.awaitility.core.ConditionFactory;

/**
 * One node with the least memory, six groups of sharded keys and a keyspace. Commands go straight
 * to the node, because a balancer would divide some of them, and send few at a time.
 */
final class SmallestNode extends ProcessCluster {
  static final List<Integer> KV_GROUPS = List.of(1, 2, 3, 4, 5, 6);
  static final int KEYSPACE = 7;

  private static final int MEBIBYTES = 512;
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final Network network = new Network(1);
  private final NodeClient client;
  private boolean checksNativeMemory = true;

  SmallestNode(Path directory, Release release) throws IOException {
    super(describe(directory).release(release));
    client = new NodeClient(grpcAddress(1), NodeClient.Options.of(config().clusterId()), network);
    start(release);
  }

  private static ClusterBuilder describe(Path directory) {
    ClusterBuilder builder = ClusterBuilder.in(directory).nodes(1).redisPort();
    KV_GROUPS.forEach(group -> builder.group("g" + group, "n1"));
    return builder.keyspace("etcd", KEYSPACE, "n1");
  }

  void start(Release release) {
    node(1).start(release, Map.of("FLOTILLA_MEMORY", MEBIBYTES + "MiB"));
  }

  /** Kills the node, so that it has to apply its log again. */
  void restart(Release release) {
    assertWithinItsMemory();
    node(1).kill();
    start(release);
  }

  void checkOnlyTheHeap() {
    checksNativeMemory = false;
  }

  void assertWithinItsMemory() {
    assertThat(node(1).isAlive()).as(this::printed).isTrue();
    if (checksNativeMemory) {
      assertThat(peakResidentMebibytes()).as("peak RSS in MiB").isLessThan(MEBIBYTES);
    }
  }

  long peakResidentMebibytes() {
    String status = HostTools.read(Path.of("/proc", Long.toString(node(1).pid()), "status"));
    return Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1")) >> 10;
  }

  /** Returns the size of the sharded keys and values, including those that await a sweep. */
  long storedBytes() {
    return SuiteAdmin.replicas(view(false))
        .filter(replica -> KV_GROUPS.contains(replica.getGroup()))
        .mapToLong(ReplicaStatus::getStateBytes)
        .reduce(Long::sum)
        .orElseThrow();
  }

  /** Sends a command once, without waiting for its reply. */
  CompletableFuture<Reply> send(int group, MessageLite command) {
    return client.command(group, command.toByteString(), (int) TIMEOUT.toMillis());
  }

  /** Repeats a command until it is applied, and returns its result. */
  ByteString execute(int group, MessageLite command) {
    return applied(() -> send(group, command));
  }

  ByteString query(int group, MessageLite query) {
    ReadConsistency consistency = ReadConsistency.READ_CONSISTENCY_LINEARIZABLE;
    return applied(
        () -> client.query(group, query.toByteString(), consistency, (int) TIMEOUT.toMillis()));
  }

  private ByteString applied(Supplier<CompletableFuture<Reply>> attempt) {
    Reply reply = attempt.get().join();
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
      reply =
          whileAlive("an applied request")
              .until(
                  () -> attempt.get().join(), next -> next.getOutcome() == Outcome.OUTCOME_APPLIED);
    }
    return reply.getResult();
  }

  void awaitThat(String what, Callable<Boolean> condition) {
    whileAlive(what).until(condition);
  }

  private ConditionFactory whileAlive(String what) {
    return await(what)
        .atMost(TIMEOUT)
        .pollInSameThread()
        .failFast(() -> assertThat(node(1).isAlive()).as(this::printed).isTrue());
  }

  @Override
  public void close() {
    client.close();
    network.close();
    super.close();
  }
}
