package dev.flotilla.bench.server;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.AdminGrpc.AdminBlockingStub;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Records the leader of each Flotilla group, so that leadership can be restored after the benchmark
 * has paused Flotilla's processes to measure another system. A pause causes elections, and a new
 * leader would skew the results, because its JVM has not yet compiled the leader's code paths.
 *
 * @param nodes the nodes' gRPC addresses, as host:port
 * @param leaders the leaders by group id
 */
record GroupLeaders(List<String> nodes, Map<Integer, GroupLeaders.Leader> leaders) {
  private static final Duration RESTORE_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The polling interval, which is long enough for resumed nodes to notice their expired timers.
   */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  record Leader(int node, String address) {}

  /** Queries the current leaders. Unresponsive nodes are ignored. */
  static GroupLeaders of(List<String> nodes) {
    try (Network network = new Network(1)) {
      return new GroupLeaders(nodes, find(network, nodes));
    }
  }

  /**
   * Transfers leadership back to the recorded leaders, and returns whether all of them regained it
   * in time.
   */
  boolean restore() throws InterruptedException {
    try (Network network = new Network(1)) {
      for (long start = System.nanoTime();
          System.nanoTime() - start < RESTORE_TIMEOUT.toNanos(); ) {
        Thread.sleep(POLL_INTERVAL);
        Map<Integer, Leader> currentLeaders = find(network, nodes);
        if (currentLeaders.entrySet().containsAll(leaders.entrySet())) {
          return true;
        }
        leaders.forEach((group, former) -> {
          Leader current = currentLeaders.get(group);
          if (current != null && !current.equals(former)) {
            TransferLeadershipRequest transfer =
                TransferLeadershipRequest.newBuilder()
                    .setGroup(group)
                    .setTarget(former.node)
                    .setTimeoutMillis((int) CALL_TIMEOUT.toMillis() / 2)
                    .build();
            callAdmin(network, current.address, admin -> admin.transferLeadership(transfer));
          }
        });
      }
      return false;
    }
  }

  private static Map<Integer, Leader> find(Network network, List<String> nodes) {
    Map<Integer, Leader> leaders = new HashMap<>();
    for (String address : nodes) {
      NodeStatus status =
          callAdmin(network, address, admin -> admin.status(StatusRequest.getDefaultInstance()))
              .orElse(NodeStatus.getDefaultInstance());
      status.getReplicasList().stream()
          .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
          .forEach(
              replica -> leaders.put(replica.getGroup(), new Leader(status.getNode(), address)));
    }
    return leaders;
  }

  private static <T> Optional<T> callAdmin(
      Network network, String address, Function<AdminBlockingStub, T> call) {
    ManagedChannel channel =
        network.channelBuilder(NodeAddress.parse(address), network.nextLoop()).build();
    try {
      return Optional.of(
          call.apply(AdminGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_TIMEOUT)));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    } finally {
      channel.shutdownNow();
    }
  }
}
