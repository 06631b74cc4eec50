package dev.flotilla.server.node;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.server.ServerException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a node in the metadata group once per start, and detects when the cluster has removed
 * or rejects the node. A registration includes the node's incarnation, the random id of its data
 * directory. Instances are confined to one thread.
 */
final class Registration {
  private static final Logger LOG = LoggerFactory.getLogger(Registration.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final NodeSpec self;
  private final ClusterOperations operations;
  private final NodeCalls nodes;
  private final RouterEnvironment.Timer timer;
  private final PeriodicTask attempts;
  private final Executor serial;
  private final CompletableFuture<Dismissal> dismissed;
  private @Nullable NodeSpec stored;
  private boolean running;
  private boolean done;

  Registration(
      NodeSpec self,
      StateStore store,
      NodeCalls nodes,
      RouterEnvironment.Timer timer,
      Executor serial,
      CompletableFuture<Dismissal> dismissed) {
    this.self = self;
    this.operations = new ClusterOperations(store, nodes, System::currentTimeMillis);
    this.nodes = nodes;
    this.timer = timer;
    this.attempts = timer.tasks().named("registration");
    this.serial = serial;
    this.dismissed = dismissed;
  }

  /**
   * Returns whether the cluster has removed this incarnation of the node. The node may rejoin with
   * an empty data directory.
   */
  static boolean isRemoved(ClusterState state, NodeSpec self) {
    NodeSpec known = state.nodes().get(self.getId());
    return known != null
        && known.getState() == NodeState.NODE_STATE_REMOVED
        && known.getIncarnation() == self.getIncarnation();
  }

  static Dismissal removal(String node) {
    return new Dismissal(true, node + " was removed from the cluster.");
  }

  void update(ClusterState state) {
    if (state.level() < Levels.V0_2) {
      return;
    }
    stored = state.nodes().get(self.getId());
    if (isRemoved(state, self)) {
      dismissed.complete(removal(self.getName()));
    } else if (!running) {
      attempt();
    }
  }

  private void attempt() {
    done |= isRecorded();
    running = !done;
    if (done) {
      attempts.close();
    } else {
      var _ =
          attempts
              .start(() -> refuseTwin().thenCompose(_ -> operations.register(self)))
              .whenCompleteAsync((_, failure) -> ended(failure), serial);
    }
  }

  private boolean isRecorded() {
    NodeSpec known = stored;
    return known != null
        && known.equals(
            self.toBuilder()
                .setState(known.getState())
                .setPaused(known.getPaused())
                .setZone(self.getZone().isEmpty() ? known.getZone() : self.getZone())
                .build());
  }

  /**
   * Fails if another incarnation with this node's id still runs at the registered address. A node
   * may rejoin with a new address and an empty disk only after the old process is gone.
   */
  private CompletableFuture<Void> refuseTwin() {
    NodeSpec known = stored;
    if (known == null
        || known.getState() == NodeState.NODE_STATE_REMOVED
        || known.getAddress().equals(self.getAddress())) {
      return CompletableFuture.completedFuture(null);
    }
    return nodes
        .status(self.getId(), known.getAddress())
        .thenAccept(answer -> {
          if (answer.filter(twin -> twin.getIncarnation() != self.getIncarnation()).isPresent()) {
            throw new ServerException(
                ServerException.Reason.CONFIGURATION,
                "The id %d belongs to %s, which runs at %s. Give this node another number."
                    .formatted(self.getId(), known.getName(), known.getAddress()),
                "");
          }
        });
  }

  private void ended(@Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause == null) {
      done = true;
      LOG.info("event=node-registered node={}", self.getName());
    } else if (cause instanceof RefusedChange || cause instanceof ServerException) {
      dismissed.complete(new Dismissal(false, String.valueOf(cause.getMessage())));
    } else {

      timer.after(RETRY_NANOS, () -> serial.execute(this::attempt));
    }
  }
}
