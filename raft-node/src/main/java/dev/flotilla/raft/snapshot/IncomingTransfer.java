package dev.flotilla.raft.snapshot;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.raft.v1.SnapshotChunk;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.proto.raft.v1.SnapshotProgress;
import dev.flotilla.proto.raft.v1.SnapshotStatus;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.StorageError;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives one group's snapshot. After the sender's offer, the receiver accepts only the next
 * expected chunk, reports the next {@link Position}, verifies complete files, and finally renames
 * the directory into place. When the store has a snapshot at least as new, that one is verified
 * instead and nothing is transferred.
 */
final class IncomingTransfer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(IncomingTransfer.class);

  private static final long REPORT_NANOS = 200_000_000L;

  private final TransferContext context;
  private final SnapshotStore store;
  private final SnapshotManifest manifest;

  private int from;
  private long term;
  private long transferId;
  private long reportSequence;
  private boolean reportDue = true;
  private Position lastReported = Position.START;
  private long lastReceivedNanos;
  private long lastReportNanos;
  private boolean done;

  private @Nullable SnapshotCheck check;
  private @Nullable IncomingSnapshot files;
  private @Nullable StoredSnapshot result;

  IncomingTransfer(
      TransferContext context, SnapshotStore store, SnapshotManifest manifest, long nowNanos) {
    this.context = context;
    this.store = store;
    this.manifest = manifest;
    this.lastReceivedNanos = nowNanos;
    this.lastReportNanos = nowNanos;
  }

  SnapshotManifest manifest() {
    return manifest;
  }

  int from() {
    return from;
  }

  long term() {
    return term;
  }

  boolean isDone() {
    return done;
  }

  /** Returns the stored snapshot, if the transfer has succeeded. */
  Optional<StoredSnapshot> result() {
    return Optional.ofNullable(result);
  }

  /** Handles an offer of this snapshot. A repeated offer continues the transfer. */
  void onOffer(int offeredBy, long senderTerm, long offerId, long nowNanos) {
    from = offeredBy;
    term = senderTerm;
    transferId = offerId;
    reportSequence = 0;
    reportDue = true;
    lastReceivedNanos = nowNanos;
  }

  /**
   * Starts receiving, unless the store has a snapshot that is new enough. Called once, after the
   * first offer. {@code storedIsIntact} means that the newest stored one is already verified.
   */
  void begin(boolean storedIsIntact) {
    Optional<StoredSnapshot> latest = store.latest();
    try {
      if (latest.isEmpty() || latest.get().base().index() < manifest.getIndex()) {
        receive();
      } else if (storedIsIntact) {
        complete(latest.get());
      } else {
        check = new SnapshotCheck(context.disk(), latest.get());
      }
    } catch (IOException e) {
      abandon(e);
    }
  }

  private void receive() throws IOException {
    IncomingSnapshot opened = store.openIncoming(manifest);
    files = opened;
    long missing = ManifestFile.totalBytes(manifest) - opened.receivedBytes();
    long usable = context.disk().usableBytes();
    if (missing > usable) {
      throw new DiskFullException("%d bytes are missing, %d fit".formatted(missing, usable));
    }
  }

  void onChunk(int sender, SnapshotChunk chunk, long nowNanos) {
    IncomingSnapshot open = files;
    if (done || open == null || sender != from || chunk.getTransfer() != transferId) {
      return;
    }
    lastReceivedNanos = nowNanos;
    reportDue = true;
    Position at = new Position(chunk.getFile(), chunk.getOffset());
    ByteString data = chunk.getData();
    if (!at.equals(open.next()) || at.equals(Position.end(manifest)) || data.isEmpty()) {
      return; // duplicate or out of order; the next report says where to resume
    }
    long remainingBytes = manifest.getFiles(at.file()).getSizeBytes() - at.offset();
    if (data.size() > remainingBytes
        || DiskFiles.crc32c(data.asReadOnlyByteBuffer()) != chunk.getCrc32C()) {
      return; // corrupted in transit
    }
    try {
      open.append(data);
    } catch (IOException e) {
      abandon(e);
    }
  }

  /** Does the work that is due; returns the nanoseconds until the next call is due. */
  long step(long nowNanos) {
    try {
      verifyNext();
    } catch (IOException e) {
      abandon(e);
    }
    if (done) {
      return 0;
    }
    boolean busy = check != null || (files != null && files.hasUnverified());
    if (!busy && nowNanos - lastReceivedNanos >= 2 * context.options().stallNanos()) {
      log.info("group {}: snapshot from node {}: transfer stalled", store.group(), from);
      done = true;
      return 0;
    }
    if (nowNanos - lastReportNanos >= REPORT_NANOS && busy) {
      reportDue = true;
    }
    if (reportDue) {
      report(nowNanos);
    }
    if (busy) {
      return 0;
    }
    // A report that is still due could not be sent, as on a full connection, and is retried soon.
    return reportDue
        ? OutgoingTransfer.STREAM_FULL_NANOS
        : Math.max(0, lastReceivedNanos + 2 * context.options().stallNanos() - nowNanos);
  }

  private void verifyNext() throws IOException {
    SnapshotCheck checking = check;
    if (checking != null) {
      switch (checking.advance(SnapshotExchange.CHECKSUM_STEP_BYTES)) {
        case UNFINISHED -> {}
        case INTACT -> complete(checking.snapshot);
        case DAMAGED -> {
          checking.close();
          check = null;
          store.discard(checking.snapshot);
          receive();
        }
      }
      return;
    }
    IncomingSnapshot open = files;
    if (open != null) {
      open.verify(SnapshotExchange.CHECKSUM_STEP_BYTES);
      if (open.isComplete()) {
        open.close();
        complete(store.moveIntoPlace(open.directory(), manifest));
      } else if (!open.hasUnverified() && open.next().equals(Position.end(manifest))) {
        throw new IllegalStateException("group " + store.group() + ": nothing left to do");
      } else if (!reportDue && !open.hasUnverified()) {
        // A file that fails its checksum moves the position back, and the sender must resend it.
        reportDue = reportSequence > 0 && !open.next().equals(lastReported);
      }
    }
  }

  private void report(long nowNanos) {
    IncomingSnapshot open = files;
    Position next = open == null ? Position.end(manifest) : open.next();
    SnapshotProgress.Builder progress =
        SnapshotProgress.newBuilder()
            .setStatus(SnapshotStatus.SNAPSHOT_STATUS_CONTINUE)
            .setNextFile(next.file())
            .setNextOffset(next.offset())
            .setIndex(manifest.getIndex());
    if (send(progress)) {
      reportDue = false;
      lastReported = next;
      lastReportNanos = nowNanos;
    }
  }

  private void complete(StoredSnapshot snapshot) {
    result = snapshot;
    done = true;
  }

  /**
   * Reports success to the sender, once the local replica has been notified. If this message is
   * lost, the sender offers the snapshot again.
   */
  void reportComplete(StoredSnapshot snapshot) {
    reportEnd(SnapshotStatus.SNAPSHOT_STATUS_COMPLETE, "", snapshot.base().index());
  }

  private void reportEnd(SnapshotStatus status, String reason, long index) {
    send(SnapshotProgress.newBuilder().setStatus(status).setReason(reason).setIndex(index));
  }

  private boolean send(SnapshotProgress.Builder progress) {
    return context.report(
        store.group(), from, term, progress.setTransfer(transferId).setSequence(++reportSequence));
  }

  /**
   * Ends the transfer because its data is damaged or does not fit. The next attempt starts from the
   * beginning.
   *
   * @throws UncheckedIOException when the disk failed
   */
  private void abandon(IOException failure) {
    boolean damaged = failure instanceof SnapshotDamagedException;
    if (!damaged && !StorageError.of(failure).isTemporary()) {
      // A disk failure is fatal, because a retried fsync can report success although the data was
      // lost (hazard H32 in docs/internals/hazards.md).
      done = true;
      close();
      throw new UncheckedIOException(failure);
    }
    log.warn(
        "group {}: snapshot at index {} from node {} given up: {}",
        store.group(),
        manifest.getIndex(),
        from,
        failure.getMessage());
    done = true;
    reportEnd(
        damaged ? SnapshotStatus.SNAPSHOT_STATUS_DAMAGED : SnapshotStatus.SNAPSHOT_STATUS_REFUSED,
        String.valueOf(failure.getMessage()),
        manifest.getIndex());
    IncomingSnapshot open = files;
    close();
    if (open != null) {
      try {
        context.disk().deleteRecursively(open.directory());
      } catch (IOException e) {
        log.warn("group {}: {} not deleted", store.group(), open.directory(), e);
      }
    }
  }

  @Override
  public void close() {
    try {
      if (check != null) {
        check.close();
      }
      if (files != null) {
        files.close();
      }
    } catch (IOException e) {
      log.warn("group {}: a file of an unfinished snapshot did not close", store.group(), e);
    }
  }
}
