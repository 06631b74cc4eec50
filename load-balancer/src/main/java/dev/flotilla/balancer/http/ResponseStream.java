package dev.flotilla.balancer.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.concurrent.Semaphore;

/**
 * The body of a response of unknown length. Writing blocks while the caller reads slower than the
 * body is produced, so little of it is in memory.
 */
final class ResponseStream extends OutputStream {
  private static final int CHUNK_BYTES = 16 << 10;
  private static final int MAX_UNSENT_BYTES = 16 * CHUNK_BYTES;

  private final Channel channel;
  private final Runnable onProgress;
  private final Semaphore room = new Semaphore(MAX_UNSENT_BYTES);
  private final byte[] buffer = new byte[CHUNK_BYTES];
  private int filled;
  private volatile boolean failed;

  /**
   * @param onProgress called on the event loop when a chunk has been sent
   */
  ResponseStream(Channel channel, Runnable onProgress) {
    this.channel = channel;
    this.onProgress = onProgress;
  }

  /** Whether all flushed data has been sent. */
  boolean isSent() {
    return room.availablePermits() == MAX_UNSENT_BYTES;
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    int at = from;
    int end = from + length;
    while (at < end) {
      int count = Math.min(end - at, CHUNK_BYTES - filled);
      System.arraycopy(bytes, at, buffer, filled, count);
      filled += count;
      at += count;
      if (filled == CHUNK_BYTES) {
        flush();
      }
    }
  }

  /**
   * @throws IOException when the caller has disconnected
   */
  @Override
  public void flush() throws IOException {
    if (filled == 0) {
      return;
    }
    byte[] chunk = Arrays.copyOf(buffer, filled);
    filled = 0;
    try {
      room.acquire(chunk.length);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the server is closing", e);
    }
    if (failed) {
      throw new IOException("the caller has disconnected");
    }
    channel
        .writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(chunk)))
        .addListener(sent -> {
          failed |= !sent.isSuccess();
          room.release(chunk.length);
          onProgress.run();
        });
  }

  /** Ends the body. */
  ChannelFuture end() throws IOException {
    flush();
    return channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
  }
}
