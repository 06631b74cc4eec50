package dev.flotilla.server.backup;

import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.backup.PinnedCheckpoints;
import io.grpc.BindableService;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Supplier;

/**
 * Creates and owns a node's backup components: the checkpoints that are pinned while backups read
 * them, the threads for file I/O, and the gRPC services for backup data and for cuts.
 */
public final class NodeBackups implements AutoCloseable {

  /**
   * Checkpoints are released when free disk space falls below this multiple of the amount at which
   * the node rejects writes.
   */
  private static final int RESERVE_FACTOR = 2;

  private static final int FILE_THREADS = 2;
  private static final Duration EXPIRY_INTERVAL = Duration.ofSeconds(2);

  private final NodeHandler node;

  private final PinnedCheckpoints checkpoints;
  private final BackupSourceService sourceService;

  /**
   * The executor for file I/O, whose queue is bounded by the service's limit on concurrent calls.
   * Its threads are never interrupted, because an interrupt closes a file channel (H38 in
   * docs/internals/hazards.md).
   */
  private final ScheduledThreadPoolExecutor fileExecutor =
      new ScheduledThreadPoolExecutor(
          FILE_THREADS, Thread.ofPlatform().daemon().name("backup-files-", 0).factory());

  /** Takes cuts and records backup progress while this node leads the metadata group. */
  private volatile Optional<MetaBackups> metaBackups = Optional.empty();

  /** Creates the components. The node rejects writes below {@code diskReserveBytes} of space. */
  public NodeBackups(
      NodeHandler node,
      NodeEnvironment env,
      NodeBudget budget,
      long diskReserveBytes,
      Supplier<Optional<ClusterState>> state)
      throws IOException {
    this.node = node;
    checkpoints =
        new PinnedCheckpoints(node.backup(), env, RESERVE_FACTOR * diskReserveBytes, fileExecutor);
    sourceService =
        new BackupSourceService(
            node, checkpoints, fileExecutor, env.clock(), budget, state, () -> metaBackups);
    Tasks.PROCESS
        .named("expire-checkpoints")
        .repeat(fileExecutor, EXPIRY_INTERVAL, EXPIRY_INTERVAL, checkpoints::expire);
  }

  public BindableService sourceService() {
    return sourceService;
  }

  public BindableService cutsService() {
    return new CutsService(node.backup());
  }

  /**
   * Starts watching the record of backup progress in the metadata group, and serving the calls
   * addressed to that group's leader. Closing the result stops both.
   */
  public AutoCloseable connect(
      int metaGroup, MetaStore store, RouterEnvironment environment, Network network) {
    MetaBackups connected = new MetaBackups(node.backup(), metaGroup, store, environment, network);
    MetaFollower recordWatch =
        store.follow(BackupRecords.KEY, new BackupRecordListener(node.backup(), metaGroup));
    metaBackups = Optional.of(connected);
    return () -> {
      metaBackups = Optional.empty();
      recordWatch.close();
      connected.close();
    };
  }

  @Override
  public void close() {
    fileExecutor.shutdown();
  }
}
