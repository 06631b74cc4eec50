package dev.flotilla.control.driver;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.task.Tasks;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The driver's ports, with every callback and timer on one executor, so that the code which decides
 * needs no locks. After {@link #close} nothing is called back.
 */
final class SerialPorts {
  private final Executor serial;
  private boolean closed;

  SerialPorts(Executor serial) {
    this.serial = serial;
  }

  /** May be called from any thread. */
  void execute(Runnable task) {
    serial.execute(() -> {
      if (!closed) {
        task.run();
      }
    });
  }

  /** Must be called on the executor. */
  void close() {
    closed = true;
  }

  private <T> CompletableFuture<T> hop(CompletableFuture<T> source) {
    CompletableFuture<T> result = new CompletableFuture<>();
    var _ =
        source.whenComplete((value, failure) ->
            execute(() -> {
              if (failure == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(failure);
              }
            }));
    return result;
  }

  StateStore wrap(StateStore store) {
    return new StateStore() {
      @Override
      public CompletableFuture<ClusterState> read() {
        return hop(store.read());
      }

      @Override
      public CompletableFuture<OptionalLong> commit(StateChange change) {
        return hop(store.commit(change));
      }
    };
  }

  GroupCalls wrap(GroupCalls groups) {
    return new GroupCalls() {
      @Override
      public long distanceNanos() {
        return groups.distanceNanos();
      }

      @Override
      public CompletableFuture<ByteString> command(
          int group, ByteString command, long timeoutNanos) {
        return hop(groups.command(group, command, timeoutNanos));
      }

      @Override
      public CompletableFuture<ByteString> query(int group, ByteString query, long timeoutNanos) {
        return hop(groups.query(group, query, timeoutNanos));
      }
    };
  }

  NodeCalls wrap(NodeCalls nodes) {
    return new NodeCalls() {
      @Override
      public CompletableFuture<Optional<NodeStatus>> status(int node, String address) {
        return hop(nodes.status(node, address));
      }

      @Override
      public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
          int node, String address, ChangeMembersRequest request) {
        return hop(nodes.changeMembers(node, address, request));
      }
    };
  }

  RouterEnvironment wrap(RouterEnvironment environment) {
    return new RouterEnvironment(
        environment.ticker(),
        new RouterEnvironment.Timer() {
          @Override
          public RouterEnvironment.Cancellable after(long delayNanos, Runnable task) {
            // A timer that has fired may still wait for the executor when it is cancelled.
            AtomicBoolean cancelled = new AtomicBoolean();
            Runnable unlessCancelled =
                () -> {
                  if (!cancelled.get()) {
                    task.run();
                  }
                };
            RouterEnvironment.Cancellable timer =
                environment.timer().after(delayNanos, () -> execute(unlessCancelled));
            return () -> {
              cancelled.set(true);
              timer.cancel();
            };
          }

          @Override
          public Tasks tasks() {
            return environment.timer().tasks();
          }
        },
        environment.random());
  }
}
