package dev.flotilla.balancer.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A streamed response body with non-blocking writes. Each write is sent immediately as one chunk.
 * Thread-safe.
 */
public final class ChunkedBody {
  /** {@link #isReady} is false while this many bytes or more are unsent. */
  private static final int HIGH_WATERMARK_BYTES = 64 << 10;

  private final AtomicLong unsentBytes = new AtomicLong();
  private volatile boolean failed;

  // Guarded by this.
  private final Queue<HttpContent> pendingChunks = new ArrayDeque<>();
  private @Nullable Channel channel;

  private Runnable onReady = () -> {};

  // Set on opening, then used by the event loop.
  private Runnable onProgress = () -> {};
  private Consumer<Boolean> onEnd = _ -> {};

  /**
   * Sets the callback to run when {@link #isReady} becomes true again. The callback must be set
   * before the first write.
   */
  public void onReady(Runnable action) {
    onReady = action;
  }

  /** Returns whether the client is keeping up, so that more data may be written. */
  public boolean isReady() {
    return unsentBytes.get() < HIGH_WATERMARK_BYTES;
  }

  boolean isSent() {
    return unsentBytes.get() == 0;
  }

  /** Returns whether sending a chunk has failed. */
  boolean hasFailed() {
    return failed;
  }

  public void write(byte[] chunk) {
    unsentBytes.addAndGet(chunk.length);
    send(new DefaultHttpContent(Unpooled.wrappedBuffer(chunk)));
  }

  public void end() {
    send(LastHttpContent.EMPTY_LAST_CONTENT);
  }

  private synchronized void send(HttpContent chunk) {
    Channel to = channel;
    if (to == null) {
      pendingChunks.add(chunk);
      return;
    }
    try {
      // Always queued, even on the event loop, to keep writes from several threads in order.
      to.eventLoop().execute(() -> write(to, chunk));
    } catch (RejectedExecutionException e) {
      chunk.release(); // the server is closed
    }
  }

  /**
   * Attaches the body to a channel, and sends the buffered chunks and all later ones. This method
   * must be called on the event loop.
   *
   * @param onProgress called whenever a chunk has been sent
   * @param onEnd called after the last chunk, with whether it was sent successfully
   */
  synchronized void open(Channel to, Runnable onProgress, Consumer<Boolean> onEnd) {
    this.onProgress = onProgress;
    this.onEnd = onEnd;
    channel = to;
    pendingChunks.forEach(chunk -> write(to, chunk));
    pendingChunks.clear();
  }

  private void write(Channel to, HttpContent chunk) {
    int bytes = chunk.content().readableBytes();
    boolean last = chunk instanceof LastHttpContent;
    to.writeAndFlush(chunk)
        .addListener(sent -> {
          if (!sent.isSuccess()) {
            failed = true;
          }
          // Derive the counts before and after from one atomic update. With two reads, a concurrent
          // write could hide the drop below the watermark, and onReady would never run.
          long left = unsentBytes.addAndGet(-bytes);
          boolean readyAgain = left < HIGH_WATERMARK_BYTES && left + bytes >= HIGH_WATERMARK_BYTES;
          onProgress.run();
          if (last) {
            onEnd.accept(sent.isSuccess());
          } else if (readyAgain) {
            onReady.run();
          }
        });
  }
}
