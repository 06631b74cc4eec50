package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.BalancerOptions;
import dev.flotilla.balancer.BalancerServer;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.KeyGrant;
import dev.flotilla.proto.access.v1.Role;
import dev.flotilla.proto.access.v1.User;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.system.cluster.SmallCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.awaitility.Awaitility;

/**
 * A small cluster whose balancers check tokens. A user's token equals the user's name. The users
 * {@code ann}, {@code bob} and {@code slow} may read and write the prefix {@code shop/}, but {@code
 * slow} only once per second. The user {@code reader} may only read it. The same holds for the
 * queues whose names start with {@code shop-}.
 */
final class GuardedCluster implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** A client that connects directly to the node and has all permissions. */
  final FlotillaClient direct;

  final Queue<String> audit = new ConcurrentLinkedQueue<>();
  private final SmallCluster cluster;
  private final List<BalancerServer> balancers = new ArrayList<>();
  private boolean nodesStopped;
  private volatile AccessRules rules = new AccessRules(table().build());

  GuardedCluster(Path directory, int balancerCount) throws IOException {
    cluster = new SmallCluster(directory);
    for (int i = 0; i < balancerCount; i++) {
      balancers.add(BalancerServer.start(options()));
    }
    balancers.forEach(GuardedCluster::awaitReady);
    direct = patient(cluster.node).secretFile(cluster.config.secretFile()).connect();
    direct.put("ready", "");
    direct.keyspace().put("ready", "");
  }

  private static void awaitReady(BalancerServer balancer) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .until(() -> HttpProbe.isReady("127.0.0.1:" + balancer.port()));
  }

  private BalancerOptions options() {
    return new BalancerOptions(
        FileLayout.of(cluster.config),
        List.copyOf(cluster.config.grpcAddresses().values()),
        BalancerRecord.newBuilder().setName("test").build(),
        HttpOptions.of("127.0.0.1", 0, Duration.ZERO),
        List.of(),
        null,
        "test",
        AdmissionLimits.of(4_096, 1 << 20, TIMEOUT),
        RouterOptions.defaults(),
        () -> rules,
        ProcessCredentials.secret(cluster.config),
        null,
        new AuditTrail.Options(AuditTrail.Operations.WRITES, false),
        audit::add,
        null,
        null,
        _ -> {},
        null,
        1,
        Installation.LOCAL);
  }

  static AccessTable.Builder table() {
    return AccessTable.newBuilder()
        .setEnabled(true)
        .addRoles(role("shop", true))
        .addRoles(role("reader", false))
        .addUsers(user("ann", "shop"))
        .addUsers(user("bob", "shop"))
        .addUsers(user("slow", "shop").setOperationsPerSecond(1))
        .addUsers(user("reader", "reader"))
        .addUsers(user("admin", AccessRules.ROOT));
  }

  private static Role.Builder role(String name, boolean writes) {
    ByteString prefix = ByteString.copyFromUtf8("shop/");
    KeyGrant.Builder keys =
        KeyGrant.newBuilder().setKey(prefix).setRangeEnd(KeyInterval.afterPrefix(prefix));
    ByteString queues = ByteString.copyFromUtf8("jobs/shop-");
    KeyGrant.Builder jobs =
        KeyGrant.newBuilder().setKey(queues).setRangeEnd(KeyInterval.afterPrefix(queues));
    return Role.newBuilder()
        .setName(name)
        .addGrants(keys.setRead(true).setWrite(writes))
        .addGrants(jobs.setRead(true).setWrite(writes));
  }

  static User.Builder user(String name, String role) {
    return User.newBuilder().setName(name).addRoles(role).addTokenHashes(Tokens.hash(name));
  }

  void enforce(AccessTable.Builder table) {
    rules = new AccessRules(table.build());
  }

  /** Runs a command that must succeed, through the cluster's own balancer. */
  void run(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("-c", cluster.balancer));
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new))).as(run::err).isZero();
  }

  /** Commits a put as a coordinator does that dies before it has released the key's lock. */
  void commitAndLeaveLocked(String key, String value) throws IOException {
    ByteString primary = ByteString.copyFromUtf8("ready");
    Attempt attempt =
        Attempt.newBuilder()
            .setBallot(System.currentTimeMillis())
            .setAnchorSlot(Slots.of(primary))
            .build();
    Prepare.Builder prepare = Prepare.newBuilder().setAttempt(attempt).setKeep(Keep.KEEP_OUTCOME);
    prepare
        .getPartBuilder()
        .addPositions(1)
        .addOpsBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value));
    Commit.Builder commit = Commit.newBuilder().setAttempt(attempt).setKeep(Keep.KEEP_OUTCOME);
    commit.getPartBuilder().addPositions(0).addOpsBuilder().getPutBuilder().setKey(primary);
    try (Network network =
            new Network(1).withSecret(ClusterSecret.load(cluster.config.secretFile()));
        NodeClient node =
            new NodeClient(
                cluster.node, NodeClient.Options.of(cluster.config.clusterId()), network)) {
      commit.addAllLocks(execute(node, Command.newBuilder().setPrepare(prepare)).getLocksList());
      execute(
          node,
          Command.newBuilder().setClientIdLow(attempt.getBallot()).setSeq(1).setCommit(commit));
    }
  }

  private static CommandResult execute(NodeClient node, Command.Builder command)
      throws IOException {
    Reply reply =
        node.command(/* group= */ 1, command.build().toByteString(), (int) TIMEOUT.toMillis())
            .join();
    CommandResult result = CommandResult.parseFrom(reply.getResult());
    assertThat(result.getStatus()).as(reply::toString).isEqualTo(Status.STATUS_OK);
    return result;
  }

  /** Stops the node, and leaves the balancers running. */
  void stopNodes() {
    nodesStopped = true;
    cluster.close();
  }

  int port(int balancer) {
    return balancers.get(balancer).port();
  }

  String url() {
    return "http://127.0.0.1:" + port(0);
  }

  String node() {
    return cluster.node;
  }

  static FlotillaClientBuilder patient(String... addresses) {
    return FlotillaClient.builder(addresses).timeout(TIMEOUT).connectTimeout(TIMEOUT);
  }

  FlotillaClient connectAs(String user) {
    return patient(url()).token(user).connect();
  }

  @Override
  public void close() {
    direct.close();
    balancers.forEach(BalancerServer::close);
    if (!nodesStopped) {
      cluster.close();
    }
  }
}
