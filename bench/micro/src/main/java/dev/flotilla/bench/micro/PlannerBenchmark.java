package dev.flotilla.bench.micro;

import com.google.protobuf.MessageLite;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.HealthView;
import dev.flotilla.control.health.NodeHealth;
import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.Planner;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/** One plan for 1,000 nodes in three zones, with 4,096 groups on random nodes. */
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@SuppressWarnings("NullAway.Init") // JMH calls the setup
public class PlannerBenchmark extends MicroBenchmark {
  private static final int NODES = 1_000;
  private static final int GROUPS = 4_096;
  private static final long NOW_MILLIS = TimeUnit.DAYS.toMillis(1);

  /** A tenth of the nodes are new; or all nodes of one zone are dead, which is the most work. */
  @Param({"grown", "zoneLost"})
  public String cluster;

  private final SortedMap<String, MetaCopy.Entry> records = new TreeMap<>();
  private final Map<Integer, NodeStatus.Builder> statuses = new TreeMap<>();
  private ClusterState state;
  private NodeReports reports;
  private HealthView health;

  @Setup
  public void build() {
    SortedMap<Integer, NodeHealth> nodes = new TreeMap<>();
    for (int id = 1; id <= NODES; id++) {
      boolean dead = cluster.equals("zoneLost") && id % 3 == 0;
      nodes.put(id, dead ? NodeHealth.DEAD : NodeHealth.HEALTHY);
      addNode(id, dead);
    }
    Random random = new Random(1);
    for (int id = 1; id <= GROUPS; id++) {
      List<Integer> voters = new ArrayList<>();
      for (int zone = 1; zone <= 3; zone++) {
        voters.add(3 * random.nextInt(300) + zone);
      }
      Collections.shuffle(voters, random);
      addGroup(id, voters);
    }
    put(StateKeys.FEATURE_LEVEL, ClusterLevel.newBuilder().setLevel(Levels.NEWEST));
    List<Integer> owners = IntStream.range(0, Slots.COUNT).mapToObj(i -> i % GROUPS + 1).toList();
    put(StateKeys.SLOTS, ClusterLayout.newBuilder().setEpoch(1).addAllSlotOwners(owners));
    state = ClusterState.of(new MetaCopy(1, records)).orElseThrow();
    reports = new NodeReports(new TreeMap<>());
    statuses.forEach((id, status) -> reports.nodes().put(id, status.build()));
    health = new HealthView(nodes);
  }

  private void addNode(int id, boolean dead) {
    put(
        StateKeys.NODES + id,
        NodeSpec.newBuilder()
            .setId(id)
            .setName("n" + id)
            .setAddress("host" + id + ":7001")
            .setZone("zone" + id % 3)
            .setIncarnation(id)
            .setState(NodeState.NODE_STATE_ACTIVE));
    if (!dead) {
      statuses.put(
          id,
          NodeStatus.newBuilder()
              .setNode(id)
              .setIncarnation(id)
              .setUptimeMillis(NOW_MILLIS)
              .setDiskTotalBytes(1L << 40)
              .setDiskUsableBytes(1L << 39));
    }
  }

  private void addGroup(int id, List<Integer> voters) {
    put(
        StateKeys.GROUP_SPECS + id,
        GroupSpec.newBuilder()
            .setId(id)
            .setName("g" + id)
            .setKind(GroupKind.GROUP_KIND_KV)
            .setWeight(1)
            .setState(GroupState.GROUP_STATE_ACTIVE));
    GroupLayout.Builder layout = GroupLayout.newBuilder().setId(id).setName("g" + id);
    voters.forEach(
        node -> layout.getMembersBuilder().addMembersBuilder().setNode(node).setVoter(true));
    put(StateKeys.GROUPS + id, layout);
    List<Integer> live = voters.stream().filter(statuses::containsKey).toList();
    statuses.forEach((node, status) -> {
      if (live.contains(node)) {
        ReplicaStatus.Builder replica =
            status
                .addReplicasBuilder()
                .setGroup(id)
                .setRole(node.equals(live.getFirst()) ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                .addAllVoters(voters)
                .setMembershipSettled(true)
                .setStateBytes(1L << 30);
        live.forEach(peer -> replica.addPeersBuilder().setNode(peer).setState("replicate"));
      }
    });
  }

  private void put(String key, MessageLite.Builder record) {
    records.put(key, new MetaCopy.Entry(record.build().toByteString(), 1));
  }

  @Benchmark
  public Plan plan() {
    return Planner.plan(state, reports, health, NOW_MILLIS);
  }
}
