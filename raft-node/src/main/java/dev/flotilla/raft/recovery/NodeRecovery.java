package dev.flotilla.raft.recovery;

import dev.flotilla.raft.FatalHandler;
import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeEvents;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.apply.StateMachineHandle;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.ReplicaIdentity;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.BackgroundWork;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogIdentity;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.node.BootstrapMarker;
import dev.flotilla.raft.node.NodeRuntime;
import dev.flotilla.raft.replica.RecoveredReplica;
import dev.flotilla.raft.replica.ReplicaFolder;
import dev.flotilla.raft.request.InflightLimit;
import dev.flotilla.raft.snapshot.SnapshotStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a node from its disk: identity, log, state machines, and steps that a crash interrupted.
 *
 * <p>A replica that lost data rejoins its group with a new identity. One that cannot recover its
 * term and vote refuses to start.
 */
public final class NodeRecovery {
  private static final Logger log = LoggerFactory.getLogger(NodeRecovery.class);

  /** Folders that exist only after a node has run on the disk. */
  public static final List<String> DATA_FOLDERS = List.of(WalRecovery.WAL, ReplicaFolder.GROUPS);

  private final NodeOptions options;
  private final NodeEnvironment env;
  private final FatalHandler fatal;
  private final NodeMetrics metrics;
  private final NodeEvents events;
  private final InflightLimit inflightLimit;

  private NodeRecovery(NodeOptions options, NodeEnvironment env, FatalHandler fatal) {
    this.options = options;
    this.env = env;
    this.fatal = fatal;
    this.metrics = new NodeMetrics(env.clock().nanoTime());
    this.events = new NodeEvents(env.clock());
    this.inflightLimit =
        new InflightLimit(options.limits().maxQueuedRequests(), options.limits().maxQueuedBytes());
  }

  /**
   * Recovers a node without starting it or its transport.
   *
   * @param background creates and deletes the log's files
   * @throws IOException when the disk fails, belongs to another node, or has lost data that no
   *     other node can replace
   */
  public static NodeRuntime recover(
      NodeOptions options,
      NodeEnvironment env,
      List<ReplicaSpec> specs,
      FatalHandler fatal,
      BackgroundWork background)
      throws IOException {
    return new NodeRecovery(options, env, fatal).recover(specs, background);
  }

  private NodeRuntime recover(List<ReplicaSpec> configured, BackgroundWork background)
      throws IOException {
    Disk disk = env.disk();
    boolean bootstrap = BootstrapMarker.isSet(disk);
    List<ReplicaSpec> specs =
        bootstrap ? configured.stream().map(ReplicaSpec::asNew).toList() : configured;
    NodeIdentityFile identity =
        NodeIdentityFile.openOrCreate(
            disk,
            options.clusterId(),
            options.node(),
            env.random().stream("identity"),
            DATA_FOLDERS);
    long incarnation = identity.identity().incarnation();
    WalRecovery logs =
        new WalRecovery(
            options, env, new LogIdentity(options.node(), incarnation, identity.format()), specs);
    List<RecoveredReplica> found = new ArrayList<>();
    WriteAheadLog wal = null;
    try {
      wal = logs.open(identity.isReady(), background);
      wal.sync();
      if (!identity.isReady()) {
        identity.markReady();
      }
      for (ReplicaSpec spec : specs) {
        found.add(recover(spec, logs, wal.group(spec.group()).orElseThrow()));
      }
      wal.sync();
      if (bootstrap) {
        BootstrapMarker.clear(disk);
      }
      wal.reserveSpace();
      List<ReplicaFolder> folders = List.copyOf(logs.folders().values());
      return new NodeRuntime(
          options, env, incarnation, wal, folders, found, metrics, events, fatal);
    } catch (IOException | RuntimeException e) {
      for (RecoveredReplica group : found) {
        DiskFiles.closeAfter(e, group.stateMachine().machine);
      }
      logs.closeAfter(e);
      DiskFiles.closeAfter(e, wal);
      throw e;
    }
  }

  private RecoveredReplica recover(ReplicaSpec spec, WalRecovery logs, GroupLog stored)
      throws IOException {
    ReplicaFolder folder = logs.folder(spec.group());
    folder.prepare();
    SnapshotStore store = new SnapshotStore(env.disk(), folder.snapshots(), spec.group());
    StateRecovery recovery = new StateRecovery(spec, folder, stored, store, options.node());
    StateMachine machine = recovery.open();
    try {
      AppliedPosition applied = machine.applied();
      Membership membership = stored.membershipAt(applied.index());
      ReplicaIdentity identity = folder.identity();
      if (identity.replacement()
          && membership.incarnationOf(options.node()) == identity.incarnation()) {
        folder.clearRejoining();
      }
      log.info(
          "{} {}: replica {}{}, term {}, log {}..{}, state at {}",
          options.name(),
          spec.name(),
          Long.toHexString(identity.incarnation()),
          folder.isRejoining() ? " rejoining" : "",
          stored.hardState().term(),
          stored.base().index() + 1,
          stored.lastIndex(),
          applied.index());
      InflightLimit.Share inflight = inflightLimit.newShare();
      GroupMetrics groupMetrics = new GroupMetrics(inflight::requests);
      metrics.add(spec.group(), groupMetrics);
      StateMachineHandle handle =
          new StateMachineHandle(spec.group(), spec.name(), machine, groupMetrics);
      return new RecoveredReplica(spec, folder, stored, store, handle, inflight);
    } catch (IOException | RuntimeException e) {
      DiskFiles.closeAfter(e, machine);
      throw e;
    }
  }
}
