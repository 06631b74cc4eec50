package dev.flotilla.raft.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.SnapshotChunk;
import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.proto.raft.v1.SnapshotOffer;
import dev.flotilla.proto.raft.v1.SnapshotProgress;
import dev.flotilla.raft.core.flow.WanCongestionWindow;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one snapshot to one peer, starting with an offer that contains the manifest. The receiver
 * reports the next {@link Position} that it needs; the sender keeps a window of chunks in flight
 * from there. Lost messages, broken connections and restarts are handled alike: after a timeout the
 * snapshot is offered again under a new transfer id, and the reply says where to continue.
 */
final class OutgoingTransfer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(OutgoingTransfer.class);

  private static final long FIRST_RETRY_NANOS = 250_000_000L;
  private static final long MAX_RETRY_NANOS = 2_000_000_000L;
  private static final long AFTER_DISCONNECT_NANOS = 20_000_000L;

  /** The retry interval while the buffer of the bulk stream is full. */
  static final long STREAM_FULL_NANOS = 5_000_000L;

  /**
   * The rate below which the background budget never throttles a transfer. The leader retains the
   * entries that follow the snapshot only as long as a transfer at 8 MiB per second takes. After a
   * slower transfer they might be compacted, and the peer would need one snapshot after another.
   */
  private static final long MIN_BYTES_PER_SECOND = 12 << 20;

  /** The round trips that TCP may need to deliver a chunk on a connection that has been idle. */
  private static final int ROUND_TRIPS_PER_ACK = 8;

  private enum State {
    OFFERING,
    STREAMING,
    /** Verifying the stored files, after a read error or when the receiver reports damage. */
    CHECKING,
    DONE
  }

  /** A chunk in flight, with the number in flight when it was sent, including itself. */
  private record SentChunk(Position start, long atNanos, int chunksInFlight) {}

  private final TransferContext context;
  private final int group;
  private final int peer;
  private final long term;
  private final StoredSnapshot snapshot;
  private final SnapshotStore store;
  private final SnapshotStore.Pin pin;
  private final SnapshotManifest manifest;

  private State state = State.OFFERING;
  private boolean success;
  private long reachedIndex;
  private String failure = "";

  private long transferId;

  /** The number of the receiver's latest progress report, by which outdated reports are ignored. */
  private long lastSequence;

  private Position acked = Position.START;
  private Position next = Position.START;

  /** The chunks in flight, in sending order. */
  private final ArrayDeque<SentChunk> inFlight = new ArrayDeque<>();

  private final WanCongestionWindow congestionWindow = new WanCongestionWindow();

  private long retryAtNanos;
  private long retryNanos = FIRST_RETRY_NANOS;
  private long lastAdvanceNanos;
  private long lastSentNanos;
  private long throttledUntilNanos;
  private double receiversShare = 1;

  private int openIndex = -1;
  private @Nullable DiskFile openFile;
  private @Nullable SnapshotCheck check;

  OutgoingTransfer(
      TransferContext context,
      SnapshotStore store,
      int peer,
      long term,
      StoredSnapshot snapshot,
      long nowNanos) {
    this.context = context;
    this.group = store.group();
    this.peer = peer;
    this.term = term;
    this.snapshot = snapshot;
    this.store = store;
    this.pin = store.pin(snapshot);
    this.manifest = snapshot.manifest();
    this.reachedIndex = snapshot.base().index();
    this.retryAtNanos = nowNanos;
    this.lastAdvanceNanos = nowNanos;
    this.lastSentNanos = nowNanos;
    this.throttledUntilNanos = nowNanos;
  }

  boolean isDone() {
    return state == State.DONE;
  }

  boolean succeeded() {
    return success;
  }

  /** Returns the index of the peer's newest snapshot after success: this one or a newer one. */
  long reachedIndex() {
    return reachedIndex;
  }

  String failure() {
    return failure;
  }

  void onDisconnected(long nowNanos) {
    if (state == State.STREAMING) {
      state = State.OFFERING;
      retryAtNanos = nowNanos + AFTER_DISCONNECT_NANOS;
    }
  }

  void onProgress(SnapshotProgress progress, long nowNanos) {
    boolean listening = state == State.OFFERING || state == State.STREAMING;
    if (!listening || progress.getTransfer() != transferId) {
      return;
    }
    switch (progress.getStatus()) {
      case SNAPSHOT_STATUS_CONTINUE -> onContinue(progress, nowNanos);
      case SNAPSHOT_STATUS_COMPLETE -> {
        reachedIndex = Math.max(reachedIndex, progress.getIndex());
        success = true;
        state = State.DONE;
      }
      case SNAPSHOT_STATUS_DAMAGED -> {
        startCheck("the receiver found it damaged: " + progress.getReason());
      }
      case SNAPSHOT_STATUS_REFUSED, SNAPSHOT_STATUS_UNSPECIFIED, UNRECOGNIZED ->
          fail("refused: " + progress.getReason());
    }
  }

  private void onContinue(SnapshotProgress progress, long nowNanos) {
    Position reported = new Position(progress.getNextFile(), progress.getNextOffset());
    if (progress.getSequence() <= lastSequence || !reported.isWithin(manifest)) {
      return;
    }
    lastSequence = progress.getSequence();
    receiversShare = NodeBudget.shareOf(progress.getBackgroundPercent());
    Position requested = reported.skipComplete(manifest);
    // At the end the receiver verifies checksums, which may take long, so any report is progress.
    boolean verifying = requested.equals(Position.end(manifest));
    if (verifying || !requested.equals(acked)) {
      lastAdvanceNanos = nowNanos;
      retryNanos = FIRST_RETRY_NANOS;
    }
    resetRetryTimer(nowNanos);
    boolean outsideWindow = requested.compareTo(acked) < 0 || requested.compareTo(next) > 0;
    if (outsideWindow || state == State.OFFERING) {
      inFlight.clear();
      next = requested;
    }
    while (!inFlight.isEmpty() && inFlight.getFirst().start().compareTo(requested) < 0) {
      SentChunk sent = inFlight.removeFirst();
      if (wanRttNanos() > 0) {
        long bytes = (long) sent.chunksInFlight() * context.options().chunkBytes();
        congestionWindow.onAck(bytes, nowNanos - sent.atNanos(), wanRttNanos());
      }
    }
    acked = requested;
    state = State.STREAMING;
  }

  /**
   * Does the work that is due; returns the nanoseconds until the next call is due.
   *
   * @throws UncheckedIOException when the disk fails, but not when the snapshot is damaged
   */
  long step(long nowNanos) {
    try {
      return switch (state) {
        case OFFERING, STREAMING -> transfer(nowNanos);
        case CHECKING -> checkLocalCopy();
        case DONE -> Long.MAX_VALUE;
      };
    } catch (IOException e) {
      if (state == State.CHECKING) {
        throw new UncheckedIOException(e);
      }
      // Either a file is missing or too short, or the disk failed: the check finds out.
      log.warn("group {}: snapshot {} cannot be read", group, snapshot.directory(), e);
      startCheck("cannot be read: " + e.getMessage());
      return 0;
    }
  }

  private long transfer(long nowNanos) throws IOException {
    long stallAt = lastAdvanceNanos + context.options().stallNanos();
    if (nowNanos - stallAt >= 0) {
      fail("no progress");
      return 0;
    }
    // While the rate limit blocks all chunks, no reply is due. Occasional offers then keep the
    // receiver from timing out.
    boolean awaiting =
        state == State.OFFERING || !inFlight.isEmpty() || next.equals(Position.end(manifest));
    long offerAt = awaiting ? retryAtNanos : lastSentNanos + context.options().stallNanos() / 2;
    if (nowNanos - offerAt >= 0) {
      offer(nowNanos);
      offerAt = retryAtNanos;
    }
    long chunkWait = state == State.STREAMING ? sendChunks(nowNanos) : Long.MAX_VALUE;
    return Math.max(0, Math.min(chunkWait, Math.min(stallAt, offerAt) - nowNanos));
  }

  private void offer(long nowNanos) {
    transferId = context.transferIds().getAsLong();
    lastSequence = 0;
    state = State.OFFERING;
    inFlight.clear();
    next = acked;
    SnapshotOffer.Builder offer =
        SnapshotOffer.newBuilder().setTransfer(transferId).setManifest(manifest);
    context.transport().sendBulk(peer, envelope().setOffer(offer).build());
    lastSentNanos = nowNanos;
    resetRetryTimer(nowNanos);
    // Several attempts must fit into the stall timeout.
    long maxRetryNanos = Math.min(MAX_RETRY_NANOS, context.options().stallNanos() / 8);
    retryNanos = Math.max(FIRST_RETRY_NANOS, Backoff.doubled(retryNanos, maxRetryNanos, 1));
  }

  /** Returns the round-trip time to a distant peer, or 0 if it is near or was not measured. */
  private long wanRttNanos() {
    return context.transport().wanRttNanos(peer);
  }

  private void resetRetryTimer(long nowNanos) {
    long rttAllowance =
        Math.min(ROUND_TRIPS_PER_ACK * wanRttNanos(), context.options().stallNanos() / 8);
    retryAtNanos = nowNanos + retryNanos + rttAllowance;
  }

  /**
   * Returns the maximum number of chunks in flight. For a peer in another data centre, this follows
   * the congestion window, up to twice the configured value.
   */
  private long windowChunks() {
    SnapshotExchange.Options options = context.options();
    return wanRttNanos() == 0
        ? options.windowChunks()
        : Math.min(
            Math.ceilDiv(congestionWindow.bytes(), options.chunkBytes()),
            2L * options.windowChunks());
  }

  private BulkMessage.Builder envelope() {
    return context.envelope(group, peer, term);
  }

  private long sendChunks(long nowNanos) throws IOException {
    while (inFlight.size() < windowChunks() && !next.equals(Position.end(manifest))) {
      long wait =
          Math.max(context.rateLimiter().waitNanos(nowNanos), throttledUntilNanos - nowNanos);
      if (wait > 0) {
        if (inFlight.isEmpty()) {
          // The rate limit causes this pause, so it does not count as a stall.
          lastAdvanceNanos = nowNanos;
        }
        return wait;
      }
      if (inFlight.isEmpty()) {
        resetRetryTimer(nowNanos);
      }
      ByteString data = readChunk();
      if (!context.transport().sendBulk(peer, chunk(data))) {
        return STREAM_FULL_NANOS;
      }
      lastSentNanos = nowNanos;
      context.rateLimiter().take(data.size());
      long maxDelayNanos = data.size() * 1_000_000_000L / MIN_BYTES_PER_SECOND;
      long delayNanos = context.backgroundBudget().spend(0, data.size(), receiversShare);
      throttledUntilNanos = nowNanos + Math.min(delayNanos, maxDelayNanos);
      inFlight.addLast(new SentChunk(next, nowNanos, inFlight.size() + 1));
      next = new Position(next.file(), next.offset() + data.size()).skipComplete(manifest);
    }
    return Long.MAX_VALUE;
  }

  private BulkMessage chunk(ByteString data) {
    return envelope()
        .setChunk(
            SnapshotChunk.newBuilder()
                .setTransfer(transferId)
                .setFile(next.file())
                .setOffset(next.offset())
                .setData(data)
                .setCrc32C(DiskFiles.crc32c(data.asReadOnlyByteBuffer())))
        .build();
  }

  private ByteString readChunk() throws IOException {
    SnapshotFile file = manifest.getFiles(next.file());
    DiskFile open = openFile;
    if (open == null || openIndex != next.file()) {
      closeFile();
      open = context.disk().open(snapshot.directory() + "/" + file.getName(), Disk.OpenMode.READ);
      openFile = open;
      openIndex = next.file();
    }
    int size = (int) Math.min(context.options().chunkBytes(), file.getSizeBytes() - next.offset());
    ByteBuffer buffer = ByteBuffer.allocate(size);
    if (open.read(next.offset(), buffer) < size) {
      throw new IOException(file.getName() + " is shorter than its manifest says");
    }
    // Safe: nothing else refers to the array.
    return UnsafeByteOperations.unsafeWrap(buffer.array());
  }

  private long checkLocalCopy() throws IOException {
    return switch (Objects.requireNonNull(check).advance(SnapshotExchange.CHECKSUM_STEP_BYTES)) {
      case UNFINISHED -> 0;
      case INTACT -> {
        fail(failure + ", but it is intact here");
        yield 0;
      }
      case DAMAGED -> {
        // The next attempt to send a snapshot then creates a new one.
        store.discard(snapshot);
        fail(failure + ", and the local copy is damaged");
        yield 0;
      }
    };
  }

  private void startCheck(String reason) {
    failure = reason;
    check = new SnapshotCheck(context.disk(), snapshot);
    state = State.CHECKING;
  }

  private void fail(String reason) {
    failure = reason;
    state = State.DONE;
  }

  private void closeFile() throws IOException {
    DiskFile open = openFile;
    openFile = null;
    openIndex = -1;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() {
    pin.close();
    try {
      closeFile();
      if (check != null) {
        check.close();
      }
    } catch (IOException e) {
      log.warn("group {}: a file of {} did not close", group, snapshot.directory(), e);
    }
  }
}
