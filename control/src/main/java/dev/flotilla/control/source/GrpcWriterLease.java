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
 * A {@link WriterLease} that is stored in the metadata group and renewed over gRPC. Its validity is
 * measured from when a renewal was sent, not from when its reply arrived (H4).
 */
final class GrpcWriterLease implements WriterLease {
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(2);

  /** Updates the cluster's backup record, which holds each target's lease and progress. */
  interface RecordUpdater {
    RecordReply send(UpdateRecordRequest request, Duration retryTimeout) throws SourceException;
  }

  private final RecordUpdater updater;
  private final UpdateRecordRequest requestTemplate;
  private final Duration ttl;
  private final Duration retryTimeout;
  private final BackupRecord record;
  private final Renewal renewal;
  private final AtomicLong validUntilNanos = new AtomicLong(System.nanoTime());
  private volatile @Nullable String lostReason;

  /** Acquires the lease. The template has the target, the writer's name and token, and the TTL. */
  GrpcWriterLease(RecordUpdater updater, UpdateRecordRequest requestTemplate, Duration retryTimeout)
      throws SourceException {
    this.updater = updater;
    this.requestTemplate = requestTemplate;
    this.ttl = Duration.ofMillis(requestTemplate.getTtlMillis());
    this.retryTimeout = retryTimeout;
    this.record = extend(newRequest(Step.STEP_ACQUIRE)).getRecord();
    this.renewal = new Renewal(ttl.dividedBy(4), () -> extend(newRequest(Step.STEP_RENEW)));
  }

  private UpdateRecordRequest.Builder newRequest(Step step) {
    return requestTemplate.toBuilder().setStep(step);
  }

  private RecordReply extend(UpdateRecordRequest.Builder request) throws SourceException {
    long sentNanos = System.nanoTime();
    try {
      RecordReply reply = updater.send(request.build(), retryTimeout);
      // The lease expires by the metadata group's replicated wall clock, which may run up to one
      // eighth faster than real time.
      validUntilNanos.accumulateAndGet(sentNanos + ttl.toNanos() * 7 / 8, Math::max);
      return reply;
    } catch (SourceException e) {
      if (e.reason() == Reason.LEASE_LOST) {
        lostReason = e.getMessage();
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
    return extend(newRequest(Step.STEP_RENEW).setProgress(progress));
  }

  @Override
  public BackupRecord leaveGeneration(long generation) throws SourceException {
    return extend(newRequest(Step.STEP_RENEW).setLeaveGeneration(generation)).getRecord();
  }

  @Override
  public void check() throws SourceException {
    String reason = lostReason;
    if (reason != null) {
      throw new SourceException(Reason.LEASE_LOST, reason);
    }
    if (System.nanoTime() - validUntilNanos.get() >= 0) {
      throw new SourceException(
          Reason.UNAVAILABLE,
          "The lease for " + requestTemplate.getTarget() + " could not be renewed.");
    }
  }

  @Override
  public void close() {
    lostReason = "The lease for " + requestTemplate.getTarget() + " is released.";
    renewal.closeAndRun(() -> updater.send(newRequest(Step.STEP_RELEASE).build(), RELEASE_TIMEOUT));
  }
}
