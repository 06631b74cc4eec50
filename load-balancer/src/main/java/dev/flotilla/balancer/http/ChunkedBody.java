package dev.flotilla.balancer.http;

import dev.flotilla.memory.SharedBuffers;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A streamed response body with non-blocking writes. Each write is one HTTP chunk, which some
 * clients rely on. Its bytes are copied only as the socket accepts them, so a large chunk that many
 * bodies share is in memory once. Thread-safe.
 */
public final class ChunkedBody implements AutoCloseable {
  /** {@link #isReady} is false while this many bytes or more are unsent. */
  private static final int HIGH_WATERMARK_BYTES = 64 << 10;

  /** The socket writes before the event loop serves other connections. */
  private static final int WRITES_PER_ITERATION = 16;

  /** The estimated heap of a queued piece, beside its bytes. */
  private static final int PIECE_BYTES = 48;

  private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final byte[] NOTHING = {};
  private static final byte[] LINE_END = {'\r', '\n'};

  /** A part of a chunk. HTTP/1.0 has no chunks, so it leaves out their framing. */
  private record Piece(
      byte[] bytes, boolean isFraming, SharedBuffers<byte[]>.@Nullable Buffer shared) {
    int ownBytes() {
      return PIECE_BYTES + (shared == null ? bytes.length : 0);
    }
  }

  /**
   * The connection that sends a body.
   *
   * @param codec the HTTP encoder's place in the pipeline; writes from there bypass the encoder
   * @param onEnd called once, with whether the whole body was sent
   */
  record Sink(
      ChannelHandlerContext codec, boolean isChunked, HttpMemory memory, Consumer<Boolean> onEnd) {}

  // Guarded by this.
  private final Queue<Piece> pieces = new ArrayDeque<>(4);
  private int offset; // into the first piece
  private long ownBytes;
  private boolean ended;
  private boolean isSendScheduled;
  private boolean isReadyCallbackDue;

  private volatile @Nullable Sink sink;
  private volatile long unsentBytes;
  private volatile boolean closed;
  private volatile Runnable onReady = () -> {};

  // Written on the event loop.
  private boolean isBlocked;
  private long blockedSinceNanos;
  private long backlogSinceNanos; // 0 once the client has caught up
  private volatile boolean hasLagged;
  private volatile long laggingUntilNanos;

  /** Sets the callback to run when {@link #isReady} becomes true again, or the body is closed. */
  public void onReady(Runnable action) {
    onReady = action;
  }

  /** Returns whether the client is keeping up, so that more data may be written. */
  public boolean isReady() {
    return unsentBytes < HIGH_WATERMARK_BYTES;
  }

  /** Returns whether the body has ended or lost its connection. It then ignores writes. */
  boolean isClosed() {
    return closed;
  }

  long unsentBytes() {
    return unsentBytes;
  }

  /** Returns for how long the socket has accepted nothing. Call it on the event loop. */
  long stalledNanos(long nowNanos) {
    return isBlocked ? nowNanos - blockedSinceNanos : 0;
  }

  /**
   * Returns whether the client took over {@link #MAX_LAG_NANOS} to read its last backlog. It then
   * counts as lagging for as long again.
   */
  boolean isLagging() {
    Sink to = sink;
    return hasLagged
        && to != null
        && to.codec.executor().ticker().nanoTime() - laggingUntilNanos < 0;
  }

  public void write(byte[] chunk) {
    write(chunk, null, NOTHING);
  }

  /** Writes one chunk of up to three parts, and closes the shared one once it is sent. */
  void write(byte[] head, SharedBuffers<byte[]>.@Nullable Buffer shared, byte[] tail) {
    int bytes = head.length + (shared == null ? 0 : shared.content.length) + tail.length;
    synchronized (this) {
      if (!closed && !ended && bytes > 0) {
        byte[] size = (Integer.toHexString(bytes) + "\r\n").getBytes(StandardCharsets.US_ASCII);
        add(new Piece(size, /* isFraming= */ true, null));
        add(new Piece(head, /* isFraming= */ false, null));
        if (shared != null) {
          add(new Piece(shared.content, /* isFraming= */ false, shared));
        }
        add(new Piece(tail, /* isFraming= */ false, null));
        add(new Piece(LINE_END, /* isFraming= */ true, null));
        isReadyCallbackDue |= !isReady();
        schedule();
        return;
      }
    }
    if (shared != null) {
      shared.close();
    }
  }

  private void add(Piece piece) {
    if (piece.bytes.length > 0) {
      pieces.add(piece);
      ownBytes += piece.ownBytes();
      unsentBytes = unsentBytes + piece.bytes.length;
    }
  }

  public synchronized void end() {
    ended = true;
    schedule();
  }

  /** Runs the {@link #onReady} callback after the delay, or once the body is open. */
  synchronized void retryAfter(long nanos) {
    Sink to = sink;
    if (to == null) {
      isReadyCallbackDue = true;
    } else {
      var _ = to.codec.executor().schedule(() -> onReady.run(), nanos, TimeUnit.NANOSECONDS);
    }
  }

  /** Sends the chunks written so far, and all later ones. Call it on the event loop. */
  void open(Sink to) {
    synchronized (this) {
      sink = closed ? null : to;
    }
    if (sink == null) {
      to.onEnd.accept(false);
    } else {
      send();
    }
  }

  private synchronized void schedule() {
    Sink to = sink;
    if (to != null && !isSendScheduled) {
      isSendScheduled = true;
      try {
        to.codec.executor().execute(this::send);
      } catch (RejectedExecutionException serverClosed) {
        isSendScheduled = false;
      }
    }
  }

  private void send() {
    Sink to;
    synchronized (this) {
      isSendScheduled = false;
      to = sink;
    }
    for (int i = 0; to != null && !closed && !isBlocked && unsentBytes > 0; i++) {
      if (i == WRITES_PER_ITERATION) {
        schedule();
        break;
      }
      writeToSocket(to);
    }
    if (to != null) {
      afterWrites(to);
    }
  }

  private void writeToSocket(Sink to) {
    ByteBuf next =
        to.codec.alloc().ioBuffer((int) Math.min(unsentBytes, to.memory.buffers.writeBytes()));
    fill(next, to.isChunked);
    int bytes = next.readableBytes();
    ChannelFuture sent = to.codec.writeAndFlush(next);
    if (!sent.isSuccess()) {
      isBlocked = true;
      blockedSinceNanos = to.codec.executor().ticker().nanoTime();
      backlogSinceNanos = backlogSinceNanos == 0 ? blockedSinceNanos : backlogSinceNanos;
      to.memory.buffers.setBlockedBytes(bytes);
      sent.addListener(done -> {
        isBlocked = false;
        to.memory.buffers.setBlockedBytes(0);
        if (done.isSuccess()) {
          schedule();
        } else {
          close();
        }
      });
    }
  }

  private void fill(ByteBuf out, boolean isChunked) {
    for (Piece done = copyPiece(out, isChunked); done != null; done = copyPiece(out, isChunked)) {
      if (done.shared != null) {
        done.shared.close();
      }
    }
  }

  /** Copies from the first piece, and returns it if it has been copied to its end. */
  private synchronized @Nullable Piece copyPiece(ByteBuf out, boolean isChunked) {
    Piece piece = pieces.peek();
    if (piece == null) {
      return null;
    }
    int count = piece.bytes.length - offset;
    if (isChunked || !piece.isFraming) {
      count = Math.min(count, out.writableBytes());
      out.writeBytes(piece.bytes, offset, count);
    }
    offset += count;
    unsentBytes = unsentBytes - count;
    if (offset < piece.bytes.length) {
      return null;
    }
    offset = 0;
    ownBytes -= piece.ownBytes();
    return pieces.remove();
  }

  private void afterWrites(Sink to) {
    boolean isReadyAgain;
    boolean isComplete;
    long heapBytes;
    synchronized (this) {
      isReadyAgain = isReadyCallbackDue && isReady();
      isReadyCallbackDue &= !isReadyAgain;
      isComplete = ended && !closed && !isBlocked && pieces.isEmpty();
      heapBytes = ownBytes;
    }
    to.memory.setUnsentBytes(heapBytes);
    if (!isBlocked && unsentBytes == 0 && backlogSinceNanos != 0) {
      long now = to.codec.executor().ticker().nanoTime();
      laggingUntilNanos = now + (now - backlogSinceNanos);
      hasLagged = now - backlogSinceNanos > MAX_LAG_NANOS;
      backlogSinceNanos = 0;
    }
    if (isComplete) {
      isBlocked = true;
      blockedSinceNanos = to.codec.executor().ticker().nanoTime();
      to.codec
          .channel()
          .writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT)
          .addListener(sent -> finish(sent.isSuccess()));
    } else if (isReadyAgain) {
      onReady.run();
    }
  }

  /** Drops what is unsent. The connection is then closed, unless the whole body was sent. */
  @Override
  public void close() {
    finish(/* isComplete= */ false);
  }

  private void finish(boolean isComplete) {
    Sink to;
    Piece[] dropped;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      to = sink;
      sink = null;
      dropped = pieces.toArray(Piece[]::new);
      pieces.clear();
      unsentBytes = 0;
    }
    for (Piece piece : dropped) {
      if (piece.shared != null) {
        piece.shared.close();
      }
    }
    onReady.run();
    if (to != null) {
      to.onEnd.accept(isComplete);
    }
  }
}
