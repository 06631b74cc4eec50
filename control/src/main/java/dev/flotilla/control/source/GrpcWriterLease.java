package dev.flotilla.control.source;

import dev.flotilla.control.source.SourceException.Reason;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.RecordReply;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import dev.flotilla.proto.source.v1.UpdateRecordRequest.Step;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The lease to write to a backup target (storage location), stored in the metadata group and
 * renewed over gRPC. The lease's validity is measured from when a renewal was sent, not from when
 * its reply arrived (H4 in docs/internals/hazards.md).
 */
final class GrpcWriterLease implements WriterLease {
  private static final Duration RELEASE_PATIENCE = Duration.ofSeconds(2);

  interface Updates {
    RecordReply send(UpdateRecordRequest request, Duration patience) throws SourceException;
  }

  private final Updates updates;
  private final UpdateRecordRequest identity;
  private final Duration ttl;
  private final Duration patience;
  private final BackupRecord record;
  private final Renewal renewal;
  private final AtomicLong validUntilNanos = new AtomicLong(System.nanoTime());
  private volatile @Nullable String lost;

  /**
   * Acquires the lease.
   *
   * @param identity a request template with the target, the writer's name and token, and the TTL
   */
  GrpcWriterLease(Updates updates, UpdateRecordRequest identity, Duration patience)
      throws SourceException {
    this.updates = updates;
    this.identity = identity;
    this.ttl = Duration.ofMillis(identity.getTtlMillis());
    this.patience = patience;
    this.record = extend(step(Step.STEP_ACQUIRE)).getRecord();
    this.renewal = new Renewal(ttl.dividedBy(4), () -> extend(step(Step.STEP_RENEW)));
  }

  private UpdateRecordRequest.Builder step(Step step) {
    return identity.toBuilder().setStep(step);
  }

  private RecordReply extend(UpdateRecordRequest.Builder request) throws SourceException {
    long sentNanos = System.nanoTime();
    try {
      RecordReply reply = updates.send(request.build(), patience);
      // The metadata group's clock may run up to one eighth faster than real time.
      validUntilNanos.accumulateAndGet(sentNanos + ttl.toNanos() * 7 / 8, Math::max);
      return reply;
    } catch (SourceException e) {
      if (e.reason() == Reason.LEASE_LOST) {
        lost = e.getMessage();
      }
      throw e;
    }
  }

  @Override
  public BackupRecord record() {
    return record;
  }

  @Override
  public RecordReply report(ArchiveProgress progress) throws SourceException {
    return extend(step(Step.STEP_RENEW).setProgress(progress));
  }

  /**
   * Starts a new generation (a distinct history of the cluster) if the given one is still current.
   */
  @Override
  public BackupRecord leaveGeneration(long generation) throws SourceException {
    return extend(step(Step.STEP_RENEW).setLeaveGeneration(generation)).getRecord();
  }

  @Override
  public void check() throws SourceException {
    String why = lost;
    if (why != null) {
      throw new SourceException(Reason.LEASE_LOST, why);
    }
    if (System.nanoTime() - validUntilNanos.get() >= 0) {
      throw new SourceException(
          Reason.UNAVAILABLE, "The lease for " + identity.getTarget() + " could not be renewed.");
    }
  }

  @Override
  public void close() {
    lost = "The lease for " + identity.getTarget() + " is released.";
    renewal.end(() -> updates.send(step(Step.STEP_RELEASE).build(), RELEASE_PATIENCE));
  }
}
