package dev.flotilla.simulation.backup;

import dev.flotilla.control.backup.CutCalls;
import dev.flotilla.control.backup.CutCoordinator;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import dev.flotilla.raft.BackupHandler;
import dev.flotilla.raft.backup.PinnedCheckpoints;
import dev.flotilla.simulation.control.SimulatedControlPlane;
import dev.flotilla.simulation.workload.WriteChain;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Runs the production backup components on each simulated node, wired as in the server. The
 * components serve checkpoints and take consistent cuts (one log position per group), for which the
 * leaders briefly hold back new writes. A {@link RouterProcess} has a node's simulated client
 * connections and timers.
 */
final class BackupNodes {

  /**
   * The backup components of one node process.
   *
   * @param checkpoints the state machine checkpoints that are kept on disk while backups read them
   */
  record Components(CutCoordinator coordinator, PinnedCheckpoints checkpoints) {}

  /** Provides each node's view of the cluster state, and the simulated calls between nodes. */
  private final SimulatedControlPlane controlPlane;

  /**
   * A client that writes 1, 2, 3 and so on across the groups, each after the previous write is
   * acknowledged. A cut that contains a write but lacks an earlier one is inconsistent.
   */
  private final WriteChain sequentialWriter;

  private final SplittableRandom random;
  private final Map<Integer, Components> components = new TreeMap<>();

  /**
   * The maximum random delay of each request that a cut sends to a leader, which lets writes slip
   * in between the requests.
   */
  private final long maxSkewNanos;

  BackupNodes(World world, SimulatedControlPlane controlPlane, WriteChain sequentialWriter) {

    this.controlPlane = controlPlane;
    this.sequentialWriter = sequentialWriter;
    this.random = world.randomStream(22_001, /* sequence= */ 0);
    this.maxSkewNanos = 4_000_000L * (2 + random.nextInt(3));
    world.onStart(host -> host.withoutDiskFaults(() -> onNodeStarted(host)));
  }

  private void onNodeStarted(Host host) {
    RouterProcess process = Objects.requireNonNull(host.router());
    CutCoordinator coordinator =
        new CutCoordinator(
            Topology.METADATA_GROUP,
            new SimulatedCutCalls(process),
            StateStore.backedBy(process.metaStore()),
            process.environment());
    try {
      components.put(
          host.id(),
          new Components(
              coordinator,
              // The 0 is the free disk space that keeping a checkpoint requires.
              new PinnedCheckpoints(
                  host.runtime().backup(),
                  host.environment(),
                  0,
                  task -> process.execute(() -> host.withoutDiskFaults(task)))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the components of a node, which must be up. */
  Components componentsOf(Host host) {
    return Objects.requireNonNull(components.get(host.id()));
  }

  /** Makes one attempt to take a cut, on a node that believes it leads the metadata group. */
  CompletableFuture<Cut> takeCut(Host host) {
    return controlPlane
        .stateOn(host.id())
        .map(componentsOf(host).coordinator()::take)
        .orElseGet(() -> CompletableFuture.failedFuture(new IOException("meta is not known yet")));
  }

  private final class SimulatedCutCalls implements CutCalls {
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    private final RouterProcess caller;

    SimulatedCutCalls(RouterProcess caller) {
      this.caller = caller;
    }

    @Override
    public CompletableFuture<Optional<HoldReply>> hold(
        int node, String address, HoldRequest request) {
      // A hold request makes a leader delay writes for up to its time limit; a limit of 0 delays
      // nothing. The requests reach the leaders at different times. Make the client write without
      // pauses meanwhile, so that a faulty cut is likely to include one write and miss an earlier
      // one.
      if (request.getLimitMillis() > 0) {
        sequentialWriter.speedUp(maxSkewNanos * 3 / 2);
      }
      return call(node, backup -> backup.hold(request));
    }

    @Override
    public CompletableFuture<Optional<ReleaseReply>> release(
        int node, String address, ReleaseRequest request) {
      return call(node, backup -> backup.release(request));
    }

    private <T> CompletableFuture<Optional<T>> call(
        int node, Function<BackupHandler, CompletableFuture<T>> handler) {
      CompletableFuture<Optional<T>> response = new CompletableFuture<>();
      caller.after(
          random.nextLong(maxSkewNanos),
          () -> {
            var _ =
                controlPlane
                    .nodeCalls(caller)
                    .<T>call(
                        node,
                        (runtime, reply) -> {
                          var _ = handler.apply(runtime.backup()).thenAccept(reply);
                        })
                    .thenAccept(response::complete);
          });
      caller.after(TIMEOUT_NANOS, () -> response.complete(Optional.empty()));
      return response;
    }
  }
}
