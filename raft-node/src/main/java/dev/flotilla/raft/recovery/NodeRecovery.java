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
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.BackgroundWork;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogIdentity;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.node.BootstrapMarker;
import dev.flotilla.raft.node.NodeRuntime;
import dev.flotilla.raft.replica.RecoveredReplica;
import dev.flotilla.raft.replica.ReplicaDirectory;
import dev.flotilla.raft.replica.ReplicaOpening;
import dev.flotilla.raft.replica.Seeds;
import dev.flotilla.raft.replica.Tombstones;
import dev.flotilla.raft.request.InflightLimit;
import dev.flotilla.raft.snapshot.SnapshotStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a node from its disk: identity, log, state machines, and steps that a crash interrupted.
 * A replica that lost data rejoins its group with a new incarnation. One that cannot recover its
 * term and vote refuses to start.
 */
public final class NodeRecovery {
  private static final Logger log = LoggerFactory.getLogger(NodeRecovery.class);

  /** Directories that exist only after a node has run on the disk. */
  public static final List<String> DATA_DIRECTORIES =
      List.of(WalRecovery.WAL, ReplicaDirectory.GROUPS);

  private final NodeOptions options;
  private final NodeEnvironment env;
  private final FatalHandler fatal;
  private final NodeMetrics metrics;
  private final NodeEvents events;

  private final InflightLimit inflightLimit;

  /** The number of replicas opened since startup. Confined to the node's event loop thread. */
  private long openCount;

  private NodeRecovery(NodeOptions options, NodeEnvironment env, FatalHandler fatal) {
    this.options = options;
    this.env = env;
    this.fatal = fatal;
    this.metrics = new NodeMetrics(env.clock().nanoTime());
    this.events = new NodeEvents(env.clock());
    this.inflightLimit =
        new InflightLimit(
            options.limits().maxQueuedRequests(), options.limits().maxQueuedBytes(), env.memory());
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
    // While a new cluster's bootstrap is unfinished, replicas create their groups, not join them.
    boolean bootstrap = BootstrapMarker.isSet(disk);
    List<ReplicaSpec> specs = new ArrayList<>();
    for (ReplicaSpec spec : configured) {
      specs.add(joinOnlyIfDeleted(bootstrap ? spec.asNew() : spec));
    }
    NodeIdentityFile identity =
        NodeIdentityFile.openOrCreate(
            disk,
            options.clusterId(),
            options.node(),
            env.random().stream("identity"),
            DATA_DIRECTORIES);
    long incarnation = identity.identity().incarnation();
    // Every log segment records its owner, so that a segment from another node or disk is detected.
    LogIdentity owner = new LogIdentity(options.node(), incarnation);
    WalRecovery walRecovery = new WalRecovery(options, disk, env.random(), owner, specs);
    List<RecoveredReplica> recovered = new ArrayList<>();
    WriteAheadLog wal = null;
    try {
      // Delete incomplete uploads of seeds, and the files of seeds that are already installed.
      Seeds.clean(disk);
      wal = walRecovery.open(identity.isLogCreated(), background);
      wal.sync();
      if (!identity.isLogCreated()) {
        identity.markLogCreated();
      }
      for (ReplicaSpec spec : specs) {
        ReplicaDirectory directory = walRecovery.directory(spec.group());
        recovered.add(recover(spec, directory, openState(spec, directory), wal));
      }
      wal.sync();
      for (ReplicaSpec spec : specs) {
        // The replica is durable, so its bootstrap from a seed, if any, can be marked as finished.
        Seeds.finish(disk, spec.group());
      }
      if (bootstrap) {
        BootstrapMarker.clear(disk);
      }
      // Set aside disk space, which is released when a log write finds the disk full.
      wal.reserveSpace();
      WriteAheadLog opened = wal;
      return new NodeRuntime(
          options,
          env,
          incarnation,
          wal,
          Tombstones.liveGroups(disk),
          recovered,
          spec -> new Opening(spec, owner, opened),
          metrics,
          events,
          fatal);
    } catch (IOException | RuntimeException e) {
      for (RecoveredReplica group : recovered) {
        DiskFiles.cleanUpAfterFailure(e, group.stateMachine().machine);
      }
      walRecovery.closeAfter(e);
      DiskFiles.cleanUpAfterFailure(e, wal);
      throw e;
    }
  }

  /**
   * Returns the spec, restricted to joining if this node has ever deleted a replica of the group.
   * Such a node has forgotten its votes, and must not bootstrap the group again (hazard H50 in
   * docs/internals/hazards.md).
   */
  private ReplicaSpec joinOnlyIfDeleted(ReplicaSpec spec) throws IOException {
    return Tombstones.exists(env.disk(), spec.group()) ? spec.asJoining() : spec;
  }

  private record State(SnapshotStore snapshots, StateMachine machine) {}

  private State openState(ReplicaSpec spec, ReplicaDirectory directory) throws IOException {
    directory.prepare();
    SnapshotStore store = new SnapshotStore(env.disk(), directory.snapshotsPath(), spec.group());
    StateMachine machine = StateRecovery.openMachine(spec, directory);
    try {
      // If a bootstrap from a seed has begun but not finished, install the seed's state.
      Optional<SnapshotMeta> seed = Seeds.committedBase(env.disk(), spec.group());
      if (seed.isPresent()) {
        StateRecovery.install(
            machine, Seeds.checkpointPath(spec.group()), seed.get(), directory.name());
      }
    } catch (IOException | RuntimeException e) {
      DiskFiles.cleanUpAfterFailure(e, machine);
      throw e;
    }
    return new State(store, machine);
  }

  /** Reconciles one replica's state machine with its log. Closes the state machine on failure. */
  private RecoveredReplica recover(
      ReplicaSpec spec, ReplicaDirectory directory, State state, WriteAheadLog wal)
      throws IOException {
    StateMachine machine = state.machine();
    SnapshotStore store = state.snapshots();
    try {
      GroupLog groupLog = wal.group(spec.group()).orElseThrow();
      new StateRecovery(spec, directory, groupLog, store, options.node()).reconcile(machine);
      AppliedPosition applied = machine.applied();
      Membership membership = groupLog.membershipAt(applied.index());
      ReplicaIdentity identity = directory.identity();
      // A replacement has rejoined once the membership records its incarnation.
      if (identity.replacement()
          && membership.incarnationOf(options.node()) == identity.incarnation()) {
        directory.clearRejoining();
      }
      log.info(
          "{} {}: replica {}{}, term {}, log {}..{}, state at {}",
          options.name(),
          spec.name(),
          Long.toHexString(identity.incarnation()),
          directory.isRejoining() ? " rejoining" : "",
          groupLog.hardState().term(),
          groupLog.base().index() + 1,
          groupLog.lastIndex(),
          applied.index());
      InflightLimit.Share inflight = inflightLimit.newShare();
      GroupMetrics groupMetrics = new GroupMetrics(inflight::requests);
      StateMachineHandle handle =
          new StateMachineHandle(spec.group(), spec.name(), machine, groupMetrics);
      return new RecoveredReplica(spec, directory, groupLog, store, handle, inflight);
    } catch (IOException | RuntimeException e) {
      DiskFiles.cleanUpAfterFailure(e, machine);
      throw e;
    }
  }

  /** Opens one replica while the node runs, with the same steps as at startup. */
  private final class Opening implements ReplicaOpening {
    private final WriteAheadLog wal;
    private final boolean inWal;
    private final WalRecovery walRecovery;
    private ReplicaSpec spec;
    private @Nullable State state;

    Opening(ReplicaSpec spec, LogIdentity owner, WriteAheadLog wal) {
      this.spec = spec;
      this.wal = wal;
      this.inWal = wal.group(spec.group()).isPresent();
      // With a fixed seed, random streams of the same name yield the same numbers. Without the
      // suffix, a replica that is deleted and created again would get its old incarnation.
      String suffix = "/" + ++openCount;
      RandomStreams random = name -> env.random().stream(name + suffix);
      this.walRecovery = new WalRecovery(options, env.disk(), random, owner, List.of(spec));
    }

    @Override
    public void prepare() throws IOException {
      try {
        spec = joinOnlyIfDeleted(spec);
        ReplicaDirectory directory = walRecovery.openOrCreateDirectory(spec, inWal);
        // If the log was found to conflict with a quorum's, the state is corrupt and must be
        // discarded before it is opened. That requires the WAL, and so happens in finish().
        state = directory.isLogDiverged() ? null : openState(spec, directory);
      } catch (IOException | RuntimeException e) {
        abandon(e);
        throw e;
      }
    }

    @Override
    public RecoveredReplica finish() throws IOException {
      try {
        walRecovery.reconcile(spec, wal);
        ReplicaDirectory directory = walRecovery.directory(spec.group());
        State opened = state == null ? openState(spec, directory) : state;
        state = null; // closed by recover if that fails
        RecoveredReplica replica = recover(spec, directory, opened, wal);
        state = opened;
        return replica;
      } catch (IOException | RuntimeException e) {
        abandon(e);
        throw e;
      }
    }

    @Override
    public void abandon(Exception cause) {
      if (state != null) {
        DiskFiles.cleanUpAfterFailure(cause, state.machine());
        state = null;
      }
      walRecovery.closeAfter(cause);
    }
  }
}
