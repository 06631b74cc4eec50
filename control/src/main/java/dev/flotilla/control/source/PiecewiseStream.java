package dev.flotilla.control.source;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * An input stream over remote bytes with read-ahead. Several chunks are fetched concurrently, so
 * that their round trips overlap.
 */
final class PiecewiseStream extends InputStream {
  /** Fetches a range of the bytes. Called concurrently from several threads. */
  interface Pieces {
    ByteString fetch(int from, int length) throws SourceException;
  }

  private final int length;
  private final int pieceBytes;
  private final int width;
  private final Pieces pieces;
  private final Deque<FutureTask<ByteString>> coming = new ArrayDeque<>();
  private InputStream piece = InputStream.nullInputStream();
  private int asked;

  /**
   * Creates a stream.
   *
   * @param width the maximum number of chunks that are requested but not yet being read
   */
  PiecewiseStream(int length, int pieceBytes, int width, Pieces pieces) {
    this.length = length;
    this.pieceBytes = pieceBytes;
    this.width = width;
    this.pieces = pieces;
  }

  @Override
  public int read() throws IOException {
    return piece().read();
  }

  @Override
  public int read(byte[] into, int offset, int count) throws IOException {
    return count == 0 ? 0 : piece().read(into, offset, count);
  }

  private InputStream piece() throws IOException {
    if (piece.available() == 0) {
      while (asked < length && coming.size() < width) {
        int from = asked;
        int count = Math.min(pieceBytes, length - from);
        FutureTask<ByteString> fetch = new FutureTask<>(() -> pieces.fetch(from, count));
        coming.add(fetch);
        Thread.startVirtualThread(fetch);
        asked += count;
      }
      if (!coming.isEmpty()) {
        // A failed chunk stays at the head of the queue, so that a later read cannot skip it.
        piece = await(coming.getFirst()).newInput();
        coming.removeFirst();
      }
    }
    return piece;
  }

  private static ByteString await(FutureTask<ByteString> fetch) throws SourceException {
    try {
      return fetch.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SourceException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SourceException(
          SourceException.Reason.UNAVAILABLE, "Cannot read a checkpoint: interrupted.");
    }
  }

  @Override
  public void close() {
    coming.forEach(fetch -> fetch.cancel(true));
  }
}
