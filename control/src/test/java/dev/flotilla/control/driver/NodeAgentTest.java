package dev.flotilla.control.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.health.v1.FailingTask;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class NodeAgentTest implements NodeAgent.Node, RouterEnvironment.Timer {
  private final FakeCluster cluster = new FakeCluster(1, 4);
  private final RouterEnvironment manual = cluster.environment();
  private final Tasks tasks = new Tasks(manual.ticker()::nanoTime);
  private boolean broken = true;

  @Test
  void aRoundThatThrowsIsShownAndRepeatedUntilItWorks() {
    RouterEnvironment environment = new RouterEnvironment(manual.ticker(), this, manual.random());
    try (NodeAgent agent =
        new NodeAgent(this, FakeCluster.META, Set.of(), cluster, environment, cluster.executor())) {
      agent.update(cluster.state);
      cluster.pass(Duration.ofSeconds(20));
      assertThat(tasks.failing()).extracting(FailingTask::getName).containsExactly("replicas");

      broken = false;
      cluster.pass(Duration.ofSeconds(20));
      assertThat(tasks.failing()).isEmpty();
    }
  }

  @Override
  public RouterEnvironment.Cancellable after(long delayNanos, Runnable task) {
    return manual.timer().after(delayNanos, task);
  }

  @Override
  public Tasks tasks() {
    return tasks;
  }

  /** Returns the status of node 4, which has no replicas. */
  @Override
  public CompletableFuture<NodeStatus> status() {
    return cluster.status(4, "").thenApply(Optional::orElseThrow);
  }

  @Override
  public Set<Integer> storedGroups() {
    if (broken) {
      throw new IllegalStateException("the folder cannot be listed");
    }
    return Set.of();
  }

  @Override
  public CompletableFuture<?> open(ReplicaPlan.Open replica, ClusterState state) {
    throw new AssertionError();
  }

  @Override
  public CompletableFuture<?> delete(ReplicaPlan.Delete replica) {
    throw new AssertionError();
  }

  @Override
  public CompletableFuture<?> transfer(TransferLeadershipRequest request) {
    throw new AssertionError();
  }

  @Override
  public CompletableFuture<?> bootstrapClusterState() {
    throw new AssertionError();
  }

  @Override
  public ClusterDriver newDriver() {
    throw new AssertionError();
  }
}
