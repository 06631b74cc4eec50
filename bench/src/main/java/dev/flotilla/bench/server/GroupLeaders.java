package dev.flotilla.bench.server;

import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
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
 * Who leads each group of Flotilla. A pause causes elections, and a node that has only followed has
 * not compiled a leader's code. So the former leaders get their groups back.
 *
 * @param nodes the host:port of their gRPC servers
 * @param leaders by the groups' ids
 */
record GroupLeaders(List<String> nodes, Map<Integer, GroupLeaders.Leader> leaders) {
  private static final Duration LIMIT = Duration.ofSeconds(15);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** Long enough for nodes that go on to notice their expired timers. */
  private static final Duration PERIOD = Duration.ofMillis(200);

  record Leader(int node, String address) {}

  /** A node that does not answer leads nothing. */
  static GroupLeaders of(List<String> nodes) {
    try (Network network = new Network(1)) {
      return new GroupLeaders(nodes, find(network, nodes));
    }
  }

  /** Returns whether all lead again. */
  boolean restore() throws InterruptedException {
    try (Network network = new Network(1)) {
      for (long start = System.nanoTime(); System.nanoTime() - start < LIMIT.toNanos(); ) {
        Thread.sleep(PERIOD);
        Map<Integer, Leader> now = find(network, nodes);
        if (now.entrySet().containsAll(leaders.entrySet())) {
          return true;
        }
        leaders.forEach((group, former) -> {
          Leader current = now.get(group);
          if (current != null && !current.equals(former)) {
            TransferLeadershipRequest transfer =
                TransferLeadershipRequest.newBuilder()
                    .setGroup(group)
                    .setTarget(former.node)
                    .setTimeoutMillis((int) TIMEOUT.toMillis() / 2)
                    .build();
            ask(network, current.address, admin -> admin.transferLeadership(transfer));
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
          ask(network, address, admin -> admin.status(StatusRequest.getDefaultInstance()))
              .orElse(NodeStatus.getDefaultInstance());
      status.getReplicasList().stream()
          .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
          .forEach(
              replica -> leaders.put(replica.getGroup(), new Leader(status.getNode(), address)));
    }
    return leaders;
  }

  private static <T> Optional<T> ask(
      Network network, String address, Function<AdminBlockingStub, T> call) {
    ManagedChannel channel =
        network.channelBuilder(NodeAddress.parse(address), network.nextLoop()).build();
    try {
      return Optional.of(call.apply(AdminGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT)));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    } finally {
      channel.shutdownNow();
    }
  }
}
