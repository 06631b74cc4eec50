package dev.flotilla.balancer.http;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.concurrent.Semaphore;

/**
 * A blocking stream over a {@link ChunkedBody}. Writes block while the client reads more slowly
 * than the body is produced, so only a small part of the body is in memory.
 */
final class ResponseStream extends OutputStream {
  static final int CHUNK_BYTES = 16 << 10;

  private final ChunkedBody body;
  private final Semaphore readyAgain = new Semaphore(0);

  ResponseStream(ChunkedBody body) {
    this.body = body;
    body.onReady(readyAgain::release);
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  /** Writes the bytes in chunks, and fails if the client has disconnected. */
  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    int end = from + length;
    for (int at = from; at < end; at += CHUNK_BYTES) {
      awaitReady();
      body.write(Arrays.copyOfRange(bytes, at, Math.min(at + CHUNK_BYTES, end)));
    }
  }

  private void awaitReady() throws IOException {
    try {
      while (!body.isReady()) {
        readyAgain.acquire();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the server is closing", e);
    }
    if (body.isClosed()) {
      throw new IOException("the caller has disconnected");
    }
  }
}
