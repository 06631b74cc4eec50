package dev.flotilla.simulation.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.backup.CutFailedException;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.control.source.SourceException.Reason;
import dev.flotilla.control.source.WriterLease;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.FileRange;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.OpenCheckpointRequest;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import dev.flotilla.proto.source.v1.ReadLogRequest;
import dev.flotilla.proto.source.v1.RecordReply;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import dev.flotilla.raft.BackupRefusedException;
import dev.flotilla.raft.backup.PinnedCheckpoints;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Role;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.control.SimulatedControlPlane;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The simulated cluster as seen by the agent (the backup process), which reads logs, checkpoints
 * and consistent cuts (one log position per group). This class replaces the agent's gRPC client: it
 * borrows one simulated balancer's network links, and locates replicas directly. A cut's label is
 * its time on the metadata group's replicated clock.
 *
 * <p>An agent needs a lease to write to a target (backup storage location). The backup record holds
 * each target's lease and progress. This class keeps that record in a field instead of the metadata
 * group.
 */
final class SimulatedSource implements ClusterSource {
  private static final long CALL_TIMEOUT_NANOS = 1_200_000_000L;
  private static final long RETRY_TIMEOUT_NANOS = 800_000_000L;
  private static final long RETRY_DELAY_NANOS = 40_000_000L;

  /** A small page size, so that reading a log takes several pages. */
  private static final int PAGE_BYTES = 16 << 10;

  /** The node's side of a remote call. */
  private interface Handler<T> {
    CompletableFuture<T> handle(Host host) throws IOException;
  }

  private interface Attempt<T> {
    T run() throws SourceException;
  }

  /**
   * The simulation's hosts and virtual time. Also logs the run's events (the trace), and counts the
   * situations that it has reached (coverage marks).
   */
  private final World world;

  private final SimulatedControlPlane controlPlane;

  /** Supplies the cluster state, which it rebuilds from the metadata group's log. */
  private final MetadataChecker metaChecker;

  /** The backup components of each simulated node, which serve checkpoints and take cuts. */
  private final BackupNodes nodes;

  private final SplittableRandom random;
  private final List<TakenCut> cuts = new ArrayList<>();
  private BackupRecord record = BackupRecord.getDefaultInstance();

  /**
   * The latest time of the metadata group's clock that the agent has seen. The agent's lease is
   * measured against this time.
   */
  private long metaMillis;

  SimulatedSource(
      World world,
      SimulatedControlPlane controlPlane,
      MetadataChecker metaChecker,
      BackupNodes nodes) {
    this.world = world;
    this.controlPlane = controlPlane;
    this.metaChecker = metaChecker;
    this.nodes = nodes;
    // The arbitrary id keeps these random numbers independent of the simulation's others.
    this.random = world.randomStream(22_002, /* sequence= */ 0);
  }

  /** Returns all cuts taken so far, oldest first. */
  List<TakenCut> cuts() {
    return List.copyOf(cuts);
  }

  private ClusterState state() throws SourceException {
    return Optional.ofNullable(metaChecker.state()).orElseThrow(() -> unavailable("meta is empty"));
  }

  /** Returns the groups and the feature level. */
  @Override
  public ClusterLayout layout() throws SourceException {
    return ClusterLayout.newBuilder()
        .setClusterId(World.CLUSTER)
        .addAllGroups(state().groups().values())
        .setLevel(ClusterLevel.newBuilder().setLevel(state().featureLevel()))
        .build();
  }

  @Override
  public RecordReply readBackupRecord() throws SourceException {
    long millis =
        withRetries(() ->
                call(metaLeader(), host -> host.runtime().backup().timeOf(Topology.METADATA_GROUP)))
            .orElseThrow(() -> unavailable("the replica of meta has moved"))
            .millis();
    metaMillis = Math.max(metaMillis, millis);
    return RecordReply.newBuilder().setRecord(record).setMetaMillis(millis).build();
  }

  @Override
  public WriterLease acquireWriterLease(String target, String name, Duration ttl) {
    // The token identifies the lease's holder. There is only one agent, so it can use the same
    // token after every restart.
    UpdateRecordRequest.Builder request =
        UpdateRecordRequest.newBuilder()
            .setTarget(target)
            .setName(name)
            .setToken(1)
            .setTtlMillis(Math.toIntExact(ttl.toMillis()));
    BackupRecord first = update(request.setStep(UpdateRecordRequest.Step.STEP_ACQUIRE).build());
    request.setStep(UpdateRecordRequest.Step.STEP_RENEW);
    return new WriterLease() {
      @Override
      public BackupRecord record() {
        return first;
      }

      @Override
      public RecordReply report(ArchiveProgress progress) {
        return RecordReply.newBuilder()
            .setRecord(update(request.setProgress(progress).build()))
            .build();
      }

      /**
       * Starts a new generation (history of the cluster in the archive) if the given one is
       * current.
       */
      @Override
      public BackupRecord leaveGeneration(long generation) {
        return update(request.clone().clearProgress().setLeaveGeneration(generation).build());
      }

      @Override
      public void check() {}

      @Override
      public void close() {}
    };
  }

  /**
   * Updates the backup record, and makes the nodes retain the log entries that are not archived
   * yet.
   */
  private BackupRecord update(UpdateRecordRequest request) {
    record = BackupRecords.update(record, request, metaMillis, random);
    TargetRecord target = record.getTargetsOrThrow(request.getTarget());
    for (Host host : world.hosts()) {
      if (host.isUp()) {
        host.runtime()
            .backup()
            .keepLog(
                request.getTarget(),
                target.getProgress().getArchivedMap(),
                target.getKeepLogMillis());
      }
    }
    return record;
  }

  @Override
  public Cut takeCut() throws SourceException {
    return withRetries(() -> {
      long beganNanos = world.timeline().nowNanos();
      Cut cut = call(metaLeader(), nodes::takeCut);
      metaMillis = Math.max(metaMillis, cut.getLabelMillis());
      cuts.add(new TakenCut(cut, beganNanos, world.timeline().nowNanos()));
      world.trace().event(0, "cut", cuts.size(), cut.getLabelMillis(), 0);
      LongSummaryStatistics clocks =
          world.groups().stream()
              .map(world::leader)
              .filter(Objects::nonNull)
              .mapToLong(leader -> leader.clock().wallMillis())
              .summaryStatistics();
      world
          .coverage()
          .hitIf(
              clocks.getMax() - clocks.getMin() > Duration.ofMinutes(59).toMillis(),
              CoverageMark.CUT_WITH_CLOCKS_AN_HOUR_APART);
      return cut;
    });
  }

  /** Returns a random node that believes it leads the metadata group, possibly a deposed leader. */
  private Host metaLeader() throws SourceException {
    return replicasOf(Topology.METADATA_GROUP).stream()
        .filter(host -> leads(host, Topology.METADATA_GROUP))
        .findFirst()
        .orElseThrow(() -> unavailable("meta has no leader"));
  }

  private static boolean leads(Host host, int group) {
    CoreStatus status = host.status(group);
    return status != null && status.role() == Role.LEADER;
  }

  /** Returns the hosts with an open replica of the group, in random order. */
  private List<Host> replicasOf(int group) throws SourceException {
    if (metaChecker.isRemoved(group)) {
      throw new SourceException(Reason.NO_SUCH_GROUP, "g" + group + " is removed");
    }
    List<Host> hosts = new ArrayList<>();
    world.hostsOf(group).stream()
        .map(world::host)
        .filter(host -> host.status(group) != null)
        .forEach(host -> hosts.add(random.nextInt(hosts.size() + 1), host));
    if (hosts.isEmpty()) {
      throw unavailable("g" + group + " is down");
    }
    return hosts;
  }

  @Override
  public LogPage readLog(int group, long fromIndex, int maxBytes) throws SourceException {
    ReadLogRequest request =
        ReadLogRequest.newBuilder()
            .setGroup(group)
            .setFromIndex(fromIndex)
            .setMaxBytes(Math.min(maxBytes, PAGE_BYTES))
            .build();
    return withRetries(() -> {
      List<Host> replicas = replicasOf(group);
      replicas.sort(Comparator.comparing(host -> !leads(host, group)));
      SourceException failure = unavailable("no replica answers");
      for (Host replica : replicas) {
        boolean compacted = failure.reason() == Reason.COMPACTED;
        try {
          LogPage page = call(replica, host -> host.runtime().backup().readLog(request));
          if (!compacted || page.getEntriesCount() > 0) {
            return page;
          }
        } catch (SourceException e) {
          failure = compacted ? failure : e;
        }
      }
      throw failure;
    });
  }

  @Override
  public SourceCheckpoint checkpoint(int group, int preferredNode) throws SourceException {
    long minIndex =
        replicasOf(group).stream()
            .mapToLong(host -> Objects.requireNonNull(host.status(group)).commitIndex())
            .max()
            .orElse(0);
    OpenCheckpointRequest request =
        OpenCheckpointRequest.newBuilder().setGroup(group).setMinIndex(minIndex).build();
    return withRetries(() -> {
      Host replica = replicasOf(group).getFirst();
      return new Checkpoint(
          replica, call(replica, host -> nodes.componentsOf(host).checkpoints().open(request)));
    });
  }

  private final class Checkpoint implements SourceCheckpoint {
    private final Host node;
    private final OpenedCheckpoint description;

    Checkpoint(Host node, OpenedCheckpoint description) {
      this.node = node;
      this.description = description;
    }

    @Override
    public OpenedCheckpoint description() {
      return description;
    }

    /** Converts a part (a byte range of a checkpoint file) to its wire form. */
    private FileRange range(Part part) {
      return FileRange.newBuilder()
          .setCheckpoint(description.getId())
          .setName(part.file())
          .setOffset(part.offset())
          .setLength(part.length())
          .build();
    }

    @Override
    public ByteString sha256(Part part) throws SourceException {
      return fetch(
          host -> completedFuture(nodes.componentsOf(host).checkpoints().sha256(range(part))));
    }

    @Override
    public InputStream read(Part part) {
      return new InputStream() {
        private @Nullable InputStream content;

        @Override
        public int read() throws IOException {
          return content().read();
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
          return content().read(into, offset, length);
        }

        private InputStream content() throws SourceException {
          if (content == null) {
            content = fetchInPieces(part).newInput();
          }
          return content;
        }
      };
    }

    private ByteString fetchInPieces(Part part) throws SourceException {
      ByteString whole = ByteString.EMPTY;
      while (whole.size() < part.length()) {
        FileRange piece =
            range(part).toBuilder()
                .setOffset(part.offset() + whole.size())
                .setLength(Math.min(PinnedCheckpoints.MAX_READ_BYTES, part.length() - whole.size()))
                .build();
        whole =
            whole.concat(
                fetch(host -> completedFuture(nodes.componentsOf(host).checkpoints().read(piece))));
      }
      return whole;
    }

    private ByteString fetch(Handler<ByteString> handler) throws SourceException {
      return withRetries(() -> call(node, handler));
    }

    @Override
    public void close() {
      if (node.isUp()) {
        node.withoutDiskFaults(
            () -> nodes.componentsOf(node).checkpoints().close(description.getId()));
      }
    }
  }

  private <T> T withRetries(Attempt<T> attempt) throws SourceException {
    long deadlineNanos = world.timeline().nowNanos() + RETRY_TIMEOUT_NANOS;
    while (true) {
      try {
        return attempt.run();
      } catch (SourceException e) {
        if (e.reason() != Reason.UNAVAILABLE || world.timeline().nowNanos() > deadlineNanos) {
          throw e;
        }
        await(new CompletableFuture<>(), RETRY_DELAY_NANOS);
      }
    }
  }

  private <T> T call(Host host, Handler<T> handler) throws SourceException {
    CompletableFuture<Optional<CompletableFuture<T>>> response =
        controlPlane
            .nodeCalls(world.balancers().getLast().process())
            .call(
                host.id(), (_, reply) -> host.withoutDiskFaults(() -> serve(host, handler, reply)));
    await(response, CALL_TIMEOUT_NANOS);
    CompletableFuture<T> served =
        response
            .getNow(Optional.empty())
            .orElseThrow(() -> unavailable("no answer from n" + host.id()));
    if (served.isCompletedExceptionally()) {
      throw translate(served.exceptionNow());
    }
    return served.resultNow();
  }

  private static <T> void serve(
      Host host, Handler<T> handler, Consumer<CompletableFuture<T>> reply) {
    try {
      CompletableFuture<T> served = handler.handle(host);
      var _ = served.whenComplete((_, _) -> reply.accept(served));
    } catch (IOException | BackupRefusedException e) {
      reply.accept(CompletableFuture.failedFuture(e));
    }
  }

  private SourceException translate(Throwable failure) {
    // Count the failed ("void") attempts to take a cut.
    world.coverage().hitIf(failure instanceof CutFailedException, CoverageMark.CUT_VOID);
    Reason reason =
        failure instanceof BackupRefusedException refused
            ? switch (refused.reason()) {
              case UNAVAILABLE -> Reason.UNAVAILABLE;
              case INVALID -> Reason.REFUSED;
              case COMPACTED -> Reason.COMPACTED;
              case RELEASED -> Reason.CHECKPOINT_LOST;
            }
            : Reason.UNAVAILABLE;
    return new SourceException(reason, failure.toString());
  }

  /**
   * Runs the simulation until the future completes or the timeout passes. Throws any violation
   * found meanwhile, which stops the agent.
   */
  private void await(CompletableFuture<?> response, long nanos) {
    long untilNanos = world.timeline().nowNanos() + nanos;
    do {
      Violation found = world.violation();
      if (found != null) {
        throw found;
      }
    } while (!response.isDone() && world.timeline().step(untilNanos));
  }

  private static SourceException unavailable(String message) {
    return new SourceException(Reason.UNAVAILABLE, message);
  }

  @Override
  public void close() {}
}
