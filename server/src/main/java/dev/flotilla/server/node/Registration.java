package dev.flotilla.server.node;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.server.ServerException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a node and its incarnation in the metadata group once per start, and detects when the
 * cluster has removed or rejects the node. Instances are confined to one thread.
 */
final class Registration {
  private static final Logger LOG = LoggerFactory.getLogger(Registration.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final NodeSpec self;
  private final ClusterOperations operations;
  private final NodeCalls nodes;
  private final RouterEnvironment.Timer timer;
  private final PeriodicTask attempts;
  private final Executor serialExecutor;

  private final CompletableFuture<NodeStopReason> stopRequested;

  private @Nullable NodeSpec storedRegistration;
  private boolean running;
  private boolean done;

  Registration(
      NodeSpec self,
      StateStore store,
      NodeCalls nodes,
      RouterEnvironment.Timer timer,
      Executor serialExecutor,
      CompletableFuture<NodeStopReason> stopRequested) {
    this.self = self;
    this.operations = new ClusterOperations(store, nodes, System::currentTimeMillis);
    this.nodes = nodes;
    this.timer = timer;
    this.attempts = timer.tasks().named("registration");
    this.serialExecutor = serialExecutor;
    this.stopRequested = stopRequested;
  }

  /** Returns whether the cluster has removed this incarnation. An empty node may rejoin. */
  static boolean isRemoved(ClusterState state, NodeSpec self) {
    NodeSpec registered = state.nodes().get(self.getId());
    return registered != null
        && registered.getState() == NodeState.NODE_STATE_REMOVED
        && registered.getIncarnation() == self.getIncarnation();
  }

  static NodeStopReason removedReason(String node) {
    return new NodeStopReason(/* removed= */ true, node + " was removed from the cluster.");
  }

  void update(ClusterState state) {
    storedRegistration = state.nodes().get(self.getId());
    if (isRemoved(state, self)) {
      stopRequested.complete(removedReason(self.getName()));
    } else if (!running) {
      tryRegister();
    }
  }

  private void tryRegister() {
    done |= isRegistered();
    running = !done;
    if (done) {
      attempts.close();
    } else {
      var _ =
          attempts
              .start(() -> checkNoDuplicate().thenCompose(_ -> operations.register(self)))
              .whenCompleteAsync((_, failure) -> onAttemptCompleted(failure), serialExecutor);
    }
  }

  /** Returns whether the stored registration is up to date, apart from state and paused flag. */
  private boolean isRegistered() {
    NodeSpec registered = storedRegistration;
    return registered != null
        && registered.equals(
            self.toBuilder()
                .setState(registered.getState())
                .setPaused(registered.getPaused())
                .setZone(self.getZone().isEmpty() ? registered.getZone() : self.getZone())
                .build());
  }

  /**
   * Fails if another incarnation with this node's id still runs at the registered address. A node
   * may rejoin with a new address and an empty disk only after the old process is gone.
   */
  private CompletableFuture<Void> checkNoDuplicate() {
    NodeSpec registered = storedRegistration;
    if (registered == null
        || registered.getState() == NodeState.NODE_STATE_REMOVED
        || registered.getAddress().equals(self.getAddress())) {
      return CompletableFuture.completedFuture(null);
    }
    return nodes
        .status(self.getId(), registered.getAddress())
        .thenAccept(status -> {
          if (status.filter(other -> other.getIncarnation() != self.getIncarnation()).isPresent()) {
            throw new ServerException(
                ServerException.Reason.CONFIGURATION,
                "The id %d belongs to %s, which runs at %s. Give this node another number."
                    .formatted(self.getId(), registered.getName(), registered.getAddress()),
                "");
          }
        });
  }

  private void onAttemptCompleted(@Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause == null) {
      done = true;
      LOG.info("event=node-registered node={}", self.getName());
    } else if (cause instanceof RefusedChange || cause instanceof ServerException) {
      stopRequested.complete(
          new NodeStopReason(/* removed= */ false, String.valueOf(cause.getMessage())));
    } else {

      timer.after(RETRY_NANOS, () -> serialExecutor.execute(this::tryRegister));
    }
  }
}
