package dev.flotilla.simulation.control;

import dev.flotilla.control.health.BalancerHeartbeats;
import dev.flotilla.control.health.HealthReporter;
import dev.flotilla.control.health.HeartbeatCalls;
import dev.flotilla.control.health.NodeCounters;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.simulation.check.PlacementLimits;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs the production heartbeats and health reports in every simulated node and balancer process. A
 * {@link RouterProcess} provides such a process's timers, connections and router, which sends
 * requests to group leaders. {@code PlacementLimits.HEALTH} holds the simulation's settings for
 * failure detection.
 */
final class SimulatedHealth {
  private final World world;

  /** The reporter of each node's most recent process. */
  private final Map<Integer, HealthReporter> reporters = new TreeMap<>();

  SimulatedHealth(World world) {
    this.world = world;
    world.balancers().forEach(balancer -> balancer.onStart(this::start));
  }

  /** Starts a balancer's heartbeats to the nodes in its layout (slot table and group members). */
  private void start(RouterProcess balancer) {
    new BalancerHeartbeats(
            balancer.router()::layout,
            new Heartbeats(balancer),
            balancer.environment(),
            PlacementLimits.HEALTH)
        .start();
  }

  /** Starts the health reports of the node that runs on a simulated machine. */
  void start(Host host, RouterProcess process, Supplier<Optional<ClusterState>> state) {
    HealthReporter reporter =
        new HealthReporter(
            host.id(),
            state,
            new Counters(host.runtime().metrics()),
            new Heartbeats(process),
            process.environment(),
            PlacementLimits.HEALTH);
    reporters.put(host.id(), reporter);
    reporter.start();
  }

  NodeStatus withReport(NodeStatus status) {
    HealthReporter reporter = Objects.requireNonNull(reporters.get(status.getNode()));
    return status.toBuilder().setHealth(reporter.report()).build();
  }

  private record Counters(NodeMetrics metrics) implements NodeCounters {
    @Override
    public long gcNanos() {
      return 0;
    }

    @Override
    public long loopBusyNanos() {
      return metrics.busyNanos.get();
    }

    @Override
    public long requests() {
      return metrics.requestsReceived.get();
    }

    @Override
    public long fsyncs(int bucket) {
      return metrics.fsync.inBucket(bucket);
    }
  }

  /**
   * Sends heartbeats over the simulated network. A node replies as long as its process runs, even
   * while its Raft loop waits for the disk. The result says whether a packet was retransmitted.
   */
  private final class Heartbeats implements HeartbeatCalls {
    private final RouterProcess sender;

    Heartbeats(RouterProcess sender) {
      this.sender = sender;
    }

    @Override
    public CompletableFuture<Boolean> send(String address, LinkHeartbeat heartbeat) {
      CompletableFuture<Boolean> response = new CompletableFuture<>();
      int node = Topology.nodeAt(address);
      world
          .network()
          .sendHeartbeat(
              sender.endpoint(),
              node,
              requestResent -> {
                RouterProcess receiver = world.host(node).router();
                if (receiver == null) {
                  response.completeExceptionally(new IOException("connection refused"));
                } else {
                  receiver.execute(() -> reply(node, heartbeat, requestResent, response));
                }
              });
      return response;
    }

    private void reply(
        int node,
        LinkHeartbeat heartbeat,
        boolean requestResent,
        CompletableFuture<Boolean> response) {
      if (heartbeat.hasBalancer()) {
        Objects.requireNonNull(reporters.get(node))
            .onBalancerHeartbeat(sender.endpoint(), heartbeat.getBalancer());
      }
      world
          .network()
          .sendHeartbeat(
              node,
              sender.endpoint(),
              replyResent -> sender.execute(() -> response.complete(requestResent || replyResent)));
    }

    @Override
    public void disconnect(String address) {}
  }
}
