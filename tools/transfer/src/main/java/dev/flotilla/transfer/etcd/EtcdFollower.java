package dev.flotilla.transfer.etcd;

import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchProgressRequest;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.Event;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The change data capture phase of a migration from etcd: watches the source, and applies its
 * events to the target by the rules of {@link EtcdCopy}. Falls back to a full comparison if the
 * events have been compacted.
 */
public final class EtcdFollower {
  private static final int MAX_IDLE_POLLS = 10;

  /** How long the watch must be idle before the batched events are written. */
  private static final long LINGER_NANOS = Duration.ofMillis(20).toNanos();

  /** The consecutive watches that may fail without progress while the source still serves reads. */
  private static final int MAX_FAILED_WATCHES = 20;

  private final EtcdCopy copy;

  private @Nullable BlockingClientCall<WatchRequest, WatchResponse> watch;
  private int failedWatches;
  private long changes;

  /** The source revision up to which all changes have been written to the target. */
  private long copiedRevision;

  /** The last revision whose events have all arrived. */
  private long receivedRevision;

  /**
   * The revision of the last progress notification. This is only a hint, because old versions of
   * etcd can report progress ahead of the events.
   */
  private long reportedProgress;

  /** Creates a follower that starts after {@code revision}, which is already copied. */
  public EtcdFollower(EtcdCopy copy, long revision) {
    this.copy = copy;
    this.copiedRevision = revision;
    this.receivedRevision = revision;
  }

  public long copiedRevision() {
    return copiedRevision;
  }

  public long changes() {
    return changes;
  }

  /** Copies changes for the given time, or longer while a store is unresponsive. */
  public void follow(Duration time) throws CopyException, InterruptedException {
    copy.keepTargetRevisionAhead(); // also waits for a source that restarts
    copy.writer.renewLeases();
    long before = receivedRevision;
    boolean hasGap;
    try {
      hasGap = !receive(time);
      failedWatches = 0;
    } catch (StatusException e) {
      hasGap = e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED;
      closeWatch();
      failedWatches = receivedRevision > before ? 0 : failedWatches + 1;
      if (failedWatches > MAX_FAILED_WATCHES) {
        throw new CopyException(copy.source + " ends every watch: " + e.getMessage(), e);
      }
      Thread.sleep(time.dividedBy(4));
    }
    copy.writer.flush();
    copiedRevision = receivedRevision;
    if (hasGap) {
      closeWatch();
      synchronise();
    }
  }

  /** Compares both stores, and copies what has changed since {@link #copiedRevision}. */
  private EtcdCopy.Pass synchronise() throws CopyException, InterruptedException {
    EtcdCopy.Pass pass = copy.synchronise(copiedRevision);
    changes += pass.copied + pass.deleted;
    copiedRevision = pass.revision;
    receivedRevision = pass.revision;
    return pass;
  }

  /** Applies watch events for the given time. Returns false if the next ones are compacted. */
  private boolean receive(Duration time)
      throws StatusException, CopyException, InterruptedException {
    BlockingClientCall<WatchRequest, WatchResponse> stream = openWatch();
    stream.write(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
    long endNanos = System.nanoTime() + time.toNanos();
    for (long left = time.toNanos(); left > 0; left = endNanos - System.nanoTime()) {
      WatchResponse response;
      try {
        response = stream.read(Math.min(left, LINGER_NANOS), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        copy.writer.flush();
        continue;
      }
      if (response != null && response.getCompactRevision() > 0) {
        return false;
      }
      if (response == null || response.getCanceled()) {
        throw Status.ABORTED
            .withDescription(response == null ? "" : response.getCancelReason())
            .asException();
      }
      apply(response);
    }
    return true;
  }

  private BlockingClientCall<WatchRequest, WatchResponse> openWatch()
      throws StatusException, InterruptedException {
    if (watch != null) {
      return watch;
    }
    BlockingClientCall<WatchRequest, WatchResponse> opened =
        WatchGrpc.newBlockingV2Stub(copy.source.channel()).watch();
    watch = opened;
    opened.write(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(copy.rangeStart)
                    .setRangeEnd(copy.rangeEnd)
                    .setStartRevision(receivedRevision + 1)
                    // Without fragments, a backlog arrives as one message of unbounded size.
                    .setFragment(true))
            .build());
    return opened;
  }

  private void closeWatch() {
    if (watch != null) {
      watch.cancel("it is opened again when it is needed", null);
      watch = null;
    }
  }

  private void apply(WatchResponse response) throws CopyException, InterruptedException {
    for (Event event : response.getEventsList()) {
      var _ = copy.writer.add(event);
      changes++;
    }
    if (response.getEventsCount() > 0) {
      // The next fragment may have more events of the last revision.
      long last = response.getEventsList().getLast().getKv().getModRevision();
      receivedRevision = Math.max(receivedRevision, response.getFragment() ? last - 1 : last);
    } else if (!response.getCreated()) {
      reportedProgress = response.getHeader().getRevision();
    }
  }

  /**
   * Copies all changes up to the source's current revision, then compares both stores. Each poll
   * waits for changes for {@code pollTime}.
   */
  public EtcdCopy.Pass finish(Duration pollTime) throws CopyException, InterruptedException {
    // The call returns the source's current revision.
    long last = copy.keepTargetRevisionAhead();
    for (int idlePolls = 0; copiedRevision < last && idlePolls < MAX_IDLE_POLLS; ) {
      long before = changes;
      follow(pollTime);
      idlePolls = changes == before ? idlePolls + 1 : 0;
      if (idlePolls > 0 && reportedProgress >= last) {
        break;
      }
    }
    closeWatch();
    return synchronise();
  }
}
