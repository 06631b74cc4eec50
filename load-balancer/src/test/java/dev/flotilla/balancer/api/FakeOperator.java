package dev.flotilla.balancer.api;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.load.LoneLoad;
import dev.flotilla.balancer.membership.TestBalancers;
import dev.flotilla.balancer.operator.LocalNodes;
import dev.flotilla.balancer.operator.OperatorServices;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.balancer.view.Traffic;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.cluster.AdminNodeCalls;
import dev.flotilla.control.cluster.ClusterAdmin;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.quota.QuotaUsageCollector;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.QuotaUse;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fake nodes with responses that the test controls, and a {@link ClusterWatch} over them. Node 2
 * leads group 1, node 5 leads group 2, and so on.
 */
final class FakeOperator implements ClusterAdmin, LocalNodes, AutoCloseable {
  final LocalKeyspace keyspace = new LocalKeyspace();
  private final ThreadTimer timer = new ThreadTimer("test-timer");
  private final KvService kv;
  private final ClusterWatch watch;
  private final QuotaUsageCollector quotas =
      new QuotaUsageCollector(new CountingGroups(), System::nanoTime);
  final FakeMeta meta;
  final LoneLoad lone;
  private final ClusterLoad load;
  volatile boolean silent;
  volatile boolean transferSucceeds = true;

  FakeOperator(KvService kv) {
    this.kv = kv;
    this.lone = new LoneLoad(kv);
    this.load = lone.load;
    this.meta = new FakeMeta(kv.layout());
    watch =
        new ClusterWatch(
            kv, monitor(), timer, System::currentTimeMillis, () -> () -> Traffic.NONE, _ -> {});
  }

  /** Each group has 100 bytes in two keys under the quota on {@code cache/}, and no other quota. */
  private static final class CountingGroups implements GroupCalls {
    @Override
    public CompletableFuture<ByteString> command(
        int group, ByteString command, @Nullable BackgroundKind background, long nanos) {
      throw new UnsupportedOperationException("a survey changes nothing");
    }

    @Override
    public CompletableFuture<ByteString> query(
        int group, ByteString query, @Nullable BackgroundKind background, long nanos) {
      QuotaResult.Builder result = QuotaResult.newBuilder();
      QuotaUse.Builder use = result.addUsesBuilder().setBytes(100).setKeys(2);
      use.getRuleBuilder().setExactSizes(true).setPrefix(ByteString.copyFromUtf8("cache/"));
      return CompletableFuture.completedFuture(result.build().toByteString());
    }
  }

  private ClusterMonitor monitor() {
    return new ClusterMonitor(this, System::currentTimeMillis, Duration.ofSeconds(1), false);
  }

  /** The balancer b1 runs, and b2 is down. */
  private BalancerMembership membership() {
    TestBalancers balancers = new TestBalancers();
    balancers.start("b1");
    balancers.start("b2").kill();
    balancers.pass(11_000);
    RouterEnvironment environment = new RouterEnvironment(System::nanoTime, timer, new Random(1));
    return new BalancerMembership(
        TestBalancers.store(balancers.meta, environment),
        TestBalancers.record("b1").build(),
        () -> Levels.NEWEST,
        () -> true,
        _ -> false,
        environment,
        () -> 0);
  }

  private ClusterOperations operations() {
    return new ClusterOperations(meta, new AdminNodeCalls(this), System::currentTimeMillis);
  }

  OperatorServices services() {
    return new OperatorServices(
        this,
        monitor(),
        watch,
        load,
        quotas,
        keyspace,
        operations(),
        membership(),
        this,
        "test",
        null,
        false,
        null);
  }

  /** With fault injection disabled. */
  OperatorServices servicesWithoutChaos() {
    return new OperatorServices(
        this,
        monitor(),
        watch,
        load,
        quotas,
        keyspace,
        operations(),
        membership(),
        null,
        "test",
        null,
        false,
        null);
  }

  @Override
  public CompletableFuture<NodeAnswer> status(
      String address, StatusRequest request, Deadline deadline) {
    if (silent) {
      return CompletableFuture.completedFuture(NodeAnswer.Unreachable.TIMED_OUT);
    }
    int node = node(address);
    int group = (node + 2) / 3;
    boolean leads = kv.groups().get(group - 1).leader() != null && node % 3 == 2;
    NodeStatus.Builder status =
        NodeStatus.newBuilder()
            .setNode(node)
            .setIncarnation(node)
            .setDiskUsableBytes(1L << 40)
            .setUptimeMillis(1_000)
            .addReplicas(
                ReplicaStatus.newBuilder()
                    .setGroup(group)
                    .setGroupName("g" + group)
                    .setRole(leads ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                    .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
                    .setTerm(7)
                    .setLastIndex(100)
                    .setCommitIndex(100)
                    .setAppliedIndex(100));
    if (leads && request.getEventsAfter() < 1) {
      status.addEvents(
          NodeEvent.newBuilder()
              .setNumber(1)
              .setAtMillis(1_000)
              .setKind(EventKind.EVENT_KIND_LEADER)
              .setGroup(group)
              .setGroupName("g" + group)
              .setTerm(7)
              .setText("n" + node + " leads g" + group + " in term 7"));
    }
    return CompletableFuture.completedFuture(new NodeAnswer.Answered(status.build()));
  }

  @Override
  public CompletableFuture<Optional<TransferLeadershipReply>> transferLeadership(
      String address, TransferLeadershipRequest request, Deadline deadline) {
    return CompletableFuture.completedFuture(
        transferSucceeds
            ? Optional.of(
                TransferLeadershipReply.newBuilder()
                    .addTransfers(
                        TransferLeadershipReply.Transfer.newBuilder()
                            .setGroup(request.getGroup())
                            .setDone(true)
                            .setLeader(node(address) + 1))
                    .build())
            : Optional.empty());
  }

  private static int node(String address) {
    return Integer.parseInt(address.substring(address.indexOf(':') + 1)) - 7_000;
  }

  @Override
  public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      String address,
      ChangeMembersRequest request,
      Deadline deadline,
      Consumer<ChangeMembersProgress> onStep) {
    throw new UnsupportedOperationException("a balancer changes no members");
  }

  @Override
  public void retainOnly(Collection<String> addresses) {}

  @Override
  public String perform(Action action, String node) throws RefusedException {
    if (node.equals("n99")) {
      throw new RefusedException("the cluster has no node of this name");
    }
    return node + " was told to " + action.text();
  }

  @Override
  public void close() {
    watch.close();
    keyspace.close();
    timer.close();
  }
}
