package dev.flotilla.control.driver;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.move.MoveOptions;
import dev.flotilla.control.move.Mover;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.level.Levels;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs beside the leader of {@code meta}, for as long as it leads. It keeps nothing that a
 * successor needs, and writes only by comparison, so two drivers at once are harmless.
 */
public final class ClusterDriver implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterDriver.class);
  private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final SerialPorts ports;
  private final StateStore store;
  private final NodeCalls nodes;
  private final RouterEnvironment environment;
  private final GroupLifecycle groups = new GroupLifecycle();
  private final ReplicaMoves replicas;
  private final Mover mover;

  private @Nullable ClusterState state;

  /** Whether a round runs or is scheduled. */
  private boolean busy;

  /**
   * @param serial runs one task at a time, in order
   */
  public ClusterDriver(
      StateStore store,
      GroupCalls groups,
      NodeCalls nodes,
      RouterEnvironment environment,
      Executor serial,
      MoveOptions moves) {
    this.ports = new SerialPorts(serial);
    this.store = ports.wrap(store);
    this.nodes = ports.wrap(nodes);
    this.environment = ports.wrap(environment);
    this.replicas = new ReplicaMoves(this.nodes);
    this.mover = new Mover(this.store, ports.wrap(groups), this.environment, moves);
  }

  /** Passes on each copy of the state that the node sees. May be called from any thread. */
  public void update(ClusterState next) {
    ports.execute(() -> {
      if (next.level() < Levels.V0_2 || (state != null && next.revision() < state.revision())) {
        return;
      }
      state = next;
      mover.update(next);
      if (!busy) {
        round();
      }
    });
  }

  private void round() {
    ClusterState basis = Objects.requireNonNull(state);
    busy = GroupLifecycle.hasWork(basis) || ReplicaMoves.hasWork(basis) || NodeDrain.hasWork(basis);
    if (!busy) {
      groups.next(basis, new NodeReports(new TreeMap<>()), environment.ticker().nanoTime());
      return;
    }
    var _ =
        NodeReports.ask(basis, nodes)
            .thenCompose(this::act)
            .whenComplete((_, failure) -> {
              if (failure != null) {
                LOG.info("event=driver-retries why=\"{}\"", failure.getMessage());
              }
              environment.timer().after(ROUND_NANOS, this::round);
            });
  }

  private CompletableFuture<Void> act(NodeReports reports) {
    ClusterState basis = Objects.requireNonNull(state);
    long nowNanos = environment.ticker().nanoTime();
    List<StateChange> changes = new ArrayList<>();
    NodeDrain.next(basis, reports).ifPresent(changes::add);
    changes.addAll(groups.next(basis, reports, nowNanos));
    changes.addAll(replicas.advance(basis, reports, nowNanos));
    return CompletableFuture.allOf(
        changes.stream().map(store::commit).toArray(CompletableFuture<?>[]::new));
  }

  /** Stops driving. Calls that are in flight may still take effect. */
  @Override
  public void close() {
    ports.execute(ports::close);
  }
}
