package dev.flotilla.control.driver;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.NodeStatus;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the driver's asynchronous dependencies so that all their callbacks and timers run on one
 * serial executor, and the control logic needs no locks. No callback runs after {@link #close}.
 */
final class SerialCallbacks {
  private final Executor serial;
  private boolean closed;

  SerialCallbacks(Executor serial) {
    this.serial = serial;
  }

  /** Runs the task on the executor unless this object has been closed. Thread-safe. */
  void execute(Runnable task) {
    serial.execute(() -> {
      if (!closed) {
        task.run();
      }
    });
  }

  /** Suppresses all further callbacks. Must be called on the executor. */
  void close() {
    closed = true;
  }

  private <T> CompletableFuture<T> completeOnExecutor(CompletableFuture<T> source) {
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
        return completeOnExecutor(store.read());
      }

      @Override
      public CompletableFuture<OptionalLong> commit(StateChange change) {
        return completeOnExecutor(store.commit(change));
      }
    };
  }

  GroupCalls wrap(GroupCalls groups) {
    return new GroupCalls() {
      @Override
      public long wanRttNanos() {
        return groups.wanRttNanos();
      }

      @Override
      public CompletableFuture<ByteString> command(
          int group, ByteString command, @Nullable BackgroundKind background, long timeoutNanos) {
        return completeOnExecutor(groups.command(group, command, background, timeoutNanos));
      }

      @Override
      public CompletableFuture<ByteString> query(
          int group, ByteString query, @Nullable BackgroundKind background, long timeoutNanos) {
        return completeOnExecutor(groups.query(group, query, background, timeoutNanos));
      }
    };
  }

  NodeCalls wrap(NodeCalls nodes) {
    return new NodeCalls() {
      @Override
      public CompletableFuture<Optional<NodeStatus>> status(int node, String address) {
        return completeOnExecutor(nodes.status(node, address));
      }

      @Override
      public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
          int node, String address, ChangeMembersRequest request) {
        return completeOnExecutor(nodes.changeMembers(node, address, request));
      }
    };
  }

  /** Wraps the timer. The clock, the randomness and the {@link Tasks} are passed through. */
  RouterEnvironment wrap(RouterEnvironment environment) {
    return new RouterEnvironment(
        environment.ticker(),
        new RouterEnvironment.Timer() {
          @Override
          public RouterEnvironment.Cancellable after(long delayNanos, Runnable task) {
            // A timer may be cancelled after it has fired, while its task is still queued.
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
