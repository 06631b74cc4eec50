package dev.flotilla.simulation.control;

import com.google.protobuf.MessageLite;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.raft.node.NodeRuntime;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.SimulatedNetwork;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The admin calls of one process to the nodes, over the simulated network.
 *
 * @param caller the simulated balancer or node that makes the calls
 * @param withHealth adds a node's health report to its status
 */
public record SimulatedNodeCalls(
    World world, RouterProcess caller, UnaryOperator<NodeStatus> withHealth) implements NodeCalls {
  private static final long STATUS_TIMEOUT_NANOS = 1_000_000_000L;
  private static final long KEEP_ALIVE_NANOS = 500_000_000L;

  @Override
  public CompletableFuture<Optional<NodeStatus>> status(int node, String address) {
    // A node that requests statuses does so to assess the other nodes' health. If a stall of that
    // assessment has been injected, it starts just after the statuses arrive.
    if (Topology.isNode(caller.endpoint())) {
      world.host(caller.endpoint()).healthFaults().onStatusRequest(world.timeline());
    }
    CompletableFuture<Optional<NodeStatus>> response =
        call(
            node,
            (runtime, reply) -> {
              var _ =
                  runtime
                      .status(/* stateHash= */ false)
                      .thenApply(withHealth)
                      .thenAccept(delayed(node, reply));
            });
    caller.after(STATUS_TIMEOUT_NANOS, () -> response.complete(Optional.empty()));
    return response;
  }

  private Consumer<NodeStatus> delayed(int node, Consumer<NodeStatus> reply) {
    long nanos = world.host(node).healthFaults().reportDelayNanos();
    return nanos == 0 ? reply : status -> world.timeline().after(nanos, () -> reply.accept(status));
  }

  @Override
  public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      int node, String address, ChangeMembersRequest request) {
    return call(
        node,
        (runtime, reply) ->
            runtime.changeMembers(
                request,
                progress -> {
                  switch (progress.getStage()) {
                    case CHANGE_STAGE_DONE, CHANGE_STAGE_NOT_APPLIED, CHANGE_STAGE_UNKNOWN ->
                        reply.accept(progress);
                    default -> {}
                  }
                }));
  }

  /**
   * Makes a remote call to a node. The result is empty if the node's process has ended or a message
   * may have been lost.
   */
  public <T> CompletableFuture<Optional<T>> call(
      int node, BiConsumer<NodeRuntime, Consumer<T>> handler) {
    CompletableFuture<Optional<T>> response = new CompletableFuture<>();
    Runnable fail = () -> caller.execute(() -> response.complete(Optional.empty()));
    Host host = world.host(node);
    int startCount = host.startCount();
    SimulatedNetwork network = world.network();
    int from = caller.endpoint();
    Consumer<T> reply =
        value ->
            network.sendOverConnection(
                node,
                from,
                value instanceof MessageLite message ? message.getSerializedSize() : 0,
                () -> caller.execute(() -> response.complete(Optional.of(value))),
                fail);
    network.sendOverConnection(
        from,
        node,
        0,
        () -> {
          if (host.isUp() && host.startCount() == startCount) {
            handler.accept(host.runtime(), reply);
          } else {
            fail.run();
          }
        },
        fail);
    keepAlive(host, startCount, network.linkCutCount(), response, fail);
    return response;
  }

  /**
   * Periodically checks a pending call, and fails it if the node's process has ended or a partition
   * may have dropped a message.
   *
   * @param cutCountAtStart how often any network link had been cut when the call began
   */
  private void keepAlive(
      Host host,
      int startCount,
      long cutCountAtStart,
      CompletableFuture<?> response,
      Runnable fail) {
    SimulatedNetwork network = world.network();
    boolean isPartitioned =
        network.isLinkCut(caller.endpoint(), host.id())
            || network.isLinkCut(host.id(), caller.endpoint());
    caller.after(
        KEEP_ALIVE_NANOS,
        () -> {
          if (isPartitioned
              || network.linkCutCount() != cutCountAtStart
              || !host.isUp()
              || host.startCount() != startCount) {
            fail.run();
          } else if (!response.isDone()) {
            keepAlive(host, startCount, cutCountAtStart, response, fail);
          }
        });
  }
}
