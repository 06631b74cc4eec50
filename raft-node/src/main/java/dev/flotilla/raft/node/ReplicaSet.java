package dev.flotilla.raft.node;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.StorageError;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.log.LogDamagedException;
import dev.flotilla.raft.log.ReplicaDamagedException;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.replica.MembershipChanges;
import dev.flotilla.raft.replica.RecoveredReplica;
import dev.flotilla.raft.replica.Replica;
import dev.flotilla.raft.replica.ReplicaContext;
import dev.flotilla.raft.replica.ReplicaOpening;
import dev.flotilla.raft.replica.Seeds;
import dev.flotilla.raft.replica.StorageFailure;
import dev.flotilla.raft.replica.Tombstones;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's open replicas, and the steps that open and delete a replica while the node runs (hazard
 * H58 in docs/internals/hazards.md). Confined to the node's event loop thread, unless stated
 * otherwise. Slow file operations run on the snapshot worker.
 *
 * <p>A closing replica is removed from the event loop, then from the applier, then from the
 * snapshot worker. Each processes its work in order, so all events of the old replica have reached
 * the event loop before its group can be opened again.
 *
 * <p>From the commit of a {@linkplain Seeds seed} until its bootstrap is finished, opening the
 * group's replica recreates it from the seed, even after a crash.
 */
final class ReplicaSet {
  private static final Logger log = LoggerFactory.getLogger(ReplicaSet.class);

  private static final long REOPEN_PAUSE_NANOS = 1_000_000_000L;

  private interface Step {
    void run() throws IOException;
  }

  final SortedMap<Integer, Replica> open = new TreeMap<>();
  final MembershipChanges membershipChanges;
  final PeerSet peers;

  /** The groups that accept client requests. Read by the transport's threads. */
  final Map<Integer, ClientIngress.Group> acceptingGroups = new ConcurrentHashMap<>();

  /** The groups with data on this node, open or not. Read by any thread. */
  final Set<Integer> storedGroups = ConcurrentHashMap.newKeySet();

  /** Whether any replica had a term above 0 when it was opened. Read by any thread. */
  volatile boolean hasHistory;

  private final ReplicaContext context;
  private final EventQueue queue;
  private final WriteAheadLog wal;
  private final Function<ReplicaSpec, ReplicaOpening> opener;
  private final Map<Integer, ReplicaSpec> specs = new TreeMap<>();

  /** The open or delete operation in progress, of which each group has at most one. */
  private final Map<Integer, CompletableFuture<Boolean>> pendingOperations = new TreeMap<>();

  private final Map<Integer, ReplicaOpening> openings = new TreeMap<>();

  /** The replicas that a temporary storage error has closed, and that are not open again yet. */
  private final SortedMap<Integer, ReplicaSpec> toReopen = new TreeMap<>();

  private long reopenNanos;

  private final ArrayDeque<Runnable> whenDurable = new ArrayDeque<>();

  /**
   * The groups whose deletion may be unfinished. It must be finished before the group is reopened,
   * or the next startup would find its marker file and delete the new replica.
   */
  private final Set<Integer> partlyDeleted = new TreeSet<>();

  ReplicaSet(
      ReplicaContext context,
      EventQueue queue,
      WriteAheadLog wal,
      Set<Integer> onDisk,
      Function<ReplicaSpec, ReplicaOpening> opener) {
    this.context = context;
    this.queue = queue;
    this.wal = wal;
    this.opener = opener;
    this.membershipChanges = new MembershipChanges(context);
    this.peers = new PeerSet(context.options.node(), context.addresses, context.env.transport());
    reopenNanos = context.nowNanos;
    storedGroups.addAll(onDisk);
    storedGroups.addAll(wal.groups());
  }

  void add(RecoveredReplica replica) {
    ReplicaSpec spec = replica.spec();
    int group = spec.group();
    // The constructor reads the state machine, so it must run before the applier gets it.
    Replica opened = new Replica(context, replica);
    // The event loop visits only activeReplicas, and must learn of this one.
    open.put(group, opened);
    context.activeReplicas.reset(open.values());
    specs.put(group, spec);
    toReopen.remove(group);
    if (replica.log().hardState().term() > 0) {
      hasHistory = true;
    }
    storedGroups.add(group);
    context.applier.submit(new ApplierWork.Open(replica.stateMachine()));
    context.snapshots.exchange().register(group, replica.snapshots());
    context.metrics.add(group, replica.stateMachine().metrics);
    acceptingGroups.put(
        group,
        new ClientIngress.Group(
            spec.maxCommandBytes(),
            replica.stateMachine().machine::acceptsLarge,
            replica.inflight(),
            opened.rollCalls::answer));
  }

  /**
   * Opens a replica. A spec that {@code isNew} bootstraps its group, and so also reopens an empty
   * replica that was waiting to join.
   */
  void open(ReplicaSpec spec, CompletableFuture<Boolean> done) {
    int group = spec.group();
    boolean isOpen = open.containsKey(group);
    if ((isOpen && !(spec.isNew() && awaitsBootstrap(group)))
        || pendingOperations.putIfAbsent(group, done) != null) {
      done.complete(false);
    } else if (isOpen) {
      close(group, () -> prepare(spec));
    } else if (partlyDeleted.contains(group)) {
      erase(group, () -> prepare(spec));
    } else {
      prepare(spec);
    }
  }

  /**
   * Closes a replica, and opens it again from its files. To its group that is a restart of the
   * node, but the node's other replicas go on.
   */
  void reopen(int group) {
    ReplicaSpec spec = specs.get(group);
    if (spec != null) {
      toReopen.put(group, spec);
      pendingOperations.put(group, new CompletableFuture<>());
      close(group, () -> succeed(group));
    }
  }

  /** The pause between attempts also paces a replica that opens and then fails at once. */
  void retryReopening() {
    if (!toReopen.isEmpty() && context.nowNanos - reopenNanos >= 0) {
      reopenNanos = context.nowNanos + REOPEN_PAUSE_NANOS;
      toReopen.values().forEach(spec -> open(spec, new CompletableFuture<>()));
    }
  }

  long nextDeadlineNanos() {
    return toReopen.isEmpty() ? Long.MAX_VALUE : reopenNanos;
  }

  /** Creates a replica from the group's seed, unless the node has one with entries. */
  void bootstrapFromSeed(ReplicaSpec spec, CompletableFuture<Boolean> done) {
    int group = spec.group();
    Disk disk = context.env.disk();
    Replica replica = open.get(group);
    boolean isEmpty;
    try {
      isEmpty =
          replica != null
              ? replica.status().lastIndex() == 0
              : !storedGroups.contains(group)
                  || partlyDeleted.contains(group)
                  || Seeds.committedGroups(disk).contains(group);
    } catch (IOException e) {
      done.completeExceptionally(e);
      return;
    }
    if (!isEmpty || pendingOperations.putIfAbsent(group, done) != null) {
      done.complete(false);
      return;
    }
    Step commitSeed = () -> Seeds.commit(disk, group);
    if (replica != null) {
      close(group, () -> runInBackground(group, commitSeed, () -> prepare(spec)));
    } else if (partlyDeleted.contains(group)) {
      erase(group, () -> runInBackground(group, commitSeed, () -> prepare(spec)));
    } else {
      runInBackground(group, commitSeed, () -> prepare(spec));
    }
  }

  /** Opens directory and state machine in the background, then the log on the event loop. */
  private void prepare(ReplicaSpec spec) {
    int group = spec.group();
    ReplicaOpening opening = opener.apply(spec);
    openings.put(group, opening);
    storedGroups.add(group);
    runInBackground(
        group,
        opening::prepare,
        () -> {
          RecoveredReplica replica = opening.finish();
          // Start the replica only once the WAL durably contains the group. Otherwise a restart
          // could find a vote without a log, and conclude that the log was lost.
          whenDurable.add(() -> {
            finishSeed(group);
            openings.remove(group);
            add(replica);
            succeed(group);
          });
        });
  }

  private void finishSeed(int group) {
    try {
      Seeds.finish(context.env.disk(), group);
    } catch (IOException e) {
      throw new StorageFailure("founding group " + group, e);
    }
  }

  /** Reopens the empty, never contacted replicas as initial members of new groups. */
  void bootstrap(CompletableFuture<Boolean> done) {
    List<ReplicaSpec> waiting =
        specs.values().stream()
            .filter(spec ->
                !pendingOperations.containsKey(spec.group()) && awaitsBootstrap(spec.group()))
            .map(ReplicaSpec::asNew)
            .toList();
    if (waiting.isEmpty()) {
      done.complete(false);
      return;
    }
    Disk disk = context.env.disk();
    try {
      // The marker file makes a restart resume the bootstrap. Writing it blocks the loop, once in a
      // cluster's lifetime.
      BootstrapMarker.set(disk);
    } catch (IOException e) {
      done.completeExceptionally(e);
      return;
    }
    List<CompletableFuture<Boolean>> bootstraps = new ArrayList<>();
    for (ReplicaSpec spec : waiting) {
      // isNew() is true after asNew() only if this node is one of the group's initial members.
      if (spec.isNew()) {
        bootstraps.add(new CompletableFuture<>());
        open(spec, bootstraps.getLast());
      }
    }
    var _ =
        CompletableFuture.allOf(bootstraps.toArray(CompletableFuture[]::new))
            .thenRun(() -> {
              try {
                BootstrapMarker.clear(disk);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            })
            .handle((_, failure) ->
                failure == null ? done.complete(true) : done.completeExceptionally(failure));
  }

  private boolean awaitsBootstrap(int group) {
    CoreStatus status = Objects.requireNonNull(open.get(group)).status();
    return status.membership().isEmpty() && status.lastIndex() == 0 && status.term() == 0;
  }

  /** Deletes the group's replica if it has the given incarnation, or regardless if that is 0. */
  void delete(int group, long incarnation, CompletableFuture<Boolean> done) {
    Replica replica = open.get(group);
    boolean matches =
        incarnation == 0
            ? storedGroups.contains(group)
            : replica != null && replica.directory.identity().incarnation() == incarnation;
    if (!matches || pendingOperations.putIfAbsent(group, done) != null) {
      done.complete(false);
      return;
    }
    Step deleted =
        () -> {
          log.info("{}: its replica of group {} is deleted", context.options.name(), group);
          succeed(group);
        };
    if (replica == null) {
      erase(group, deleted);
    } else {
      close(group, () -> erase(group, deleted));
    }
  }

  private void close(int group, Step then) {
    Replica replica = Objects.requireNonNull(open.remove(group));
    context.activeReplicas.reset(open.values());
    specs.remove(group);
    acceptingGroups.remove(group);
    context.metrics.remove(group);
    peers.invalidate();
    membershipChanges.close(group);
    replica.close(ErrorCode.ERROR_CODE_SHUTTING_DOWN, "this node has closed its replica");
    try {
      replica.persistHardState();
    } finally {
      closeDirectory(replica);
    }
    Step unregister = () -> context.snapshots.unregister(group);
    context.applier.submit(
        new ApplierWork.Close(group, () -> runInBackground(group, unregister, then)));
  }

  private void closeDirectory(Replica replica) {
    try {
      replica.directory.close();
    } catch (IOException e) {
      log.warn("{}: closing its folder", replica.directory.name(), e);
    }
  }

  /** Deletes a group's data. A marker in {@link Tombstones} lets a restart finish that. */
  private void erase(int group, Step then) {
    Disk disk = context.env.disk();
    toReopen.remove(group);
    partlyDeleted.add(group);
    Step erased =
        () -> {
          partlyDeleted.remove(group);
          storedGroups.remove(group);
          then.run();
        };
    runInBackground(
        group,
        () -> Tombstones.begin(disk, group),
        () -> {
          if (wal.group(group).isPresent()) {
            wal.remove(group);
          }
          whenDurable.add(
              () -> runInBackground(group, () -> Tombstones.finish(disk, group), erased));
        });
  }

  /** Runs one step on the snapshot worker and the next on the event loop. Thread-safe. */
  private void runInBackground(int group, Step backgroundStep, Step next) {
    context.snapshots.submit(() -> {
      try {
        backgroundStep.run();
        queue.add(new LoopEvent.StepDone(() -> runOnLoop(group, next)));
      } catch (IOException | RuntimeException e) {
        queue.add(new LoopEvent.StepDone(() -> fail(group, e)));
      }
    });
  }

  private void runOnLoop(int group, Step step) {
    try {
      step.run();
    } catch (StorageFailure e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      fail(group, e);
    }
  }

  void onDurable() {
    while (!whenDurable.isEmpty()) {
      whenDurable.remove().run();
    }
  }

  private void succeed(int group) {
    Objects.requireNonNull(pendingOperations.remove(group)).complete(true);
  }

  /**
   * Fails the group's operation. A failed disk stops the node (hazard H32). After other failures
   * the operation can be repeated.
   */
  private void fail(int group, Exception cause) {
    openings.remove(group);
    Objects.requireNonNull(pendingOperations.remove(group)).completeExceptionally(cause);
    boolean io =
        cause instanceof IOException
            || cause instanceof UncheckedIOException
            || cause instanceof StateStorageException;
    boolean damage =
        cause instanceof ReplicaDamagedException || cause instanceof LogDamagedException;
    boolean isTemporary = io && StorageError.of(cause).isTemporary();
    // Nobody waits for the result of reopening, so only a restart could report or repair damage.
    if (!isTemporary && ((io && !damage) || toReopen.containsKey(group))) {
      throw new StorageFailure("opening or deleting the replica of group " + group, cause);
    }
  }

  /** Fails the operations in progress, because the event loop has stopped. */
  void abandon(String message) {
    List<CompletableFuture<Boolean>> all = List.copyOf(pendingOperations.values());
    pendingOperations.clear();
    all.forEach(done -> done.completeExceptionally(new IllegalStateException(message)));
  }

  /** Closes the replicas' files. Called after all of the node's threads have stopped. */
  void closeFiles() {
    Exception stopped = new IllegalStateException("the node has stopped");
    openings.values().forEach(opening -> opening.abandon(stopped));
    open.values().forEach(this::closeDirectory);
  }
}
