package dev.flotilla.server.backup;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Network;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.backup.BackupRecords.NotTheWriterException;
import dev.flotilla.control.backup.CutCoordinator;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.RecordReply;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import dev.flotilla.raft.BackupHandler;
import io.grpc.Context;
import io.grpc.Status;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The backup operations that a node serves while it leads the metadata group: coordinating
 * consistent cuts, and reading and updating the backup record.
 */
final class MetaBackups implements AutoCloseable {
  /** Limits compare-and-set attempts. Backups to other targets update the same key concurrently. */
  private static final int MAX_ATTEMPTS = 5;

  private final BackupHandler node;
  private final int metaGroup;
  private final MetaStore meta;

  private final RouterEnvironment environment;

  private final GrpcCutCalls calls;
  private final CutCoordinator coordinator;
  private final long startMillis = System.currentTimeMillis();
  private final long startNanos = System.nanoTime();

  MetaBackups(
      BackupHandler node,
      int metaGroup,
      MetaStore meta,
      RouterEnvironment environment,
      Network network) {
    this.node = node;
    this.metaGroup = metaGroup;
    this.meta = meta;
    this.environment = environment;
    this.calls = new GrpcCutCalls(network);
    this.coordinator = new CutCoordinator(metaGroup, calls, StateStore.backedBy(meta), environment);
  }

  /**
   * Takes a cut, and adds this node's wall clock and its "steady clock": the value that the wall
   * clock would have if it had not been adjusted since startup. The backup process compares the two
   * to detect a wall clock that has jumped ahead.
   */
  CompletableFuture<Cut> takeCut(ClusterState state) {
    calls.retainOnly(state.addresses().values());
    return leaderTime()
        .thenCompose(_ -> coordinator.take(state))
        .thenApply(cut ->
            cut.toBuilder()
                .setClockMillis(System.currentTimeMillis())
                .setSteadyClockMillis(startMillis + (System.nanoTime() - startNanos) / 1_000_000)
                .build());
  }

  /**
   * Returns the metadata group's time, or fails if this node is not its leader. Dependent stages
   * run outside the caller's gRPC context, whose end would cancel any streams that they open.
   */
  private CompletableFuture<BackupHandler.GroupTime> leaderTime() {
    return node.timeOf(metaGroup)
        .thenApplyAsync(
            time ->
                time.filter(BackupHandler.GroupTime::leads)
                    .orElseThrow(() ->
                        Status.UNAVAILABLE
                            .withDescription("the node does not lead meta")
                            .asRuntimeException()),
            Context.ROOT.fixedContextExecutor(Thread::startVirtualThread));
  }

  CompletableFuture<RecordReply> read() {
    return leaderTime()
        .thenCompose(time ->
            meta.get(BackupRecords.KEY)
                .thenApply(stored -> reply(BackupRecords.parse(stored), time.millis())));
  }

  CompletableFuture<RecordReply> update(UpdateRecordRequest request) {
    return update(request, 1);
  }

  private CompletableFuture<RecordReply> update(UpdateRecordRequest request, int attempt) {
    return leaderTime()
        .thenApply(time -> updateContext(time))
        .thenCompose(context ->
            meta.get(BackupRecords.KEY).thenCompose(stored -> write(request, stored, context)))
        .thenCompose(written -> {
          if (written.isEmpty() && attempt == MAX_ATTEMPTS) {
            throw Status.UNAVAILABLE.withDescription("the record is busy").asRuntimeException();
          }
          return written
              .map(CompletableFuture::completedFuture)
              .orElseGet(() -> update(request, attempt + 1));
        });
  }

  /**
   * Returns the inputs of an update. The group's time never goes back, so it is ahead after the
   * clocks were set back. {@code time.aheadMillis()} compares it with the latest time that a
   * quorum's clocks have all reached. While a voter is down, the only quorum may include a slow
   * clock, which inflates that difference. It is therefore capped at the difference from this
   * node's clock.
   */
  private static BackupRecords.UpdateContext updateContext(BackupHandler.GroupTime time) {
    long aheadMillis =
        Math.clamp(time.millis() - System.currentTimeMillis(), 0, time.aheadMillis());
    return new BackupRecords.UpdateContext(time.millis(), aheadMillis);
  }

  private CompletableFuture<Optional<RecordReply>> write(
      UpdateRecordRequest request,
      Optional<MetaCopy.Entry> stored,
      BackupRecords.UpdateContext context) {
    BackupRecord next;
    try {
      next =
          BackupRecords.update(BackupRecords.parse(stored), request, context, environment.random());
    } catch (NotTheWriterException e) {
      boolean renews = request.getStep() == UpdateRecordRequest.Step.STEP_RENEW;
      throw (renews ? Status.ABORTED : Status.ALREADY_EXISTS)
          .withDescription(e.getMessage())
          .asRuntimeException();
    }
    return meta.commit(
            new MetaTransaction()
                .ifRevision(BackupRecords.KEY, stored.map(MetaCopy.Entry::revision).orElse(0L))
                .put(BackupRecords.KEY, next.toByteString()))
        .thenApply(revision ->
            revision.isPresent() ? Optional.of(reply(next, context.millis())) : Optional.empty());
  }

  private static RecordReply reply(BackupRecord record, long millis) {
    return RecordReply.newBuilder().setRecord(record).setMetaMillis(millis).build();
  }

  @Override
  public void close() {
    calls.close();
  }
}
