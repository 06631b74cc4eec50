package dev.flotilla.control.source;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** An input stream that fetches several chunks concurrently, so that their round trips overlap. */
final class ReadAheadStream extends InputStream {
  /** Fetches a range of the bytes. Called concurrently from several threads. */
  interface ChunkFetcher {
    ByteString fetch(int from, int length) throws SourceException;
  }

  private final int length;
  private final int chunkBytes;
  private final int maxPendingChunks;
  private final ChunkFetcher fetcher;
  private final Deque<FutureTask<ByteString>> pending = new ArrayDeque<>();
  private InputStream chunk = InputStream.nullInputStream();
  private int requestedBytes;

  /** At most {@code maxPendingChunks} chunks are requested but not yet being read. */
  ReadAheadStream(int length, int chunkBytes, int maxPendingChunks, ChunkFetcher fetcher) {
    this.length = length;
    this.chunkBytes = chunkBytes;
    this.maxPendingChunks = maxPendingChunks;
    this.fetcher = fetcher;
  }

  @Override
  public int read() throws IOException {
    return currentChunk().read();
  }

  @Override
  public int read(byte[] into, int offset, int count) throws IOException {
    return count == 0 ? 0 : currentChunk().read(into, offset, count);
  }

  private InputStream currentChunk() throws IOException {
    if (chunk.available() == 0) {
      while (requestedBytes < length && pending.size() < maxPendingChunks) {
        int from = requestedBytes;
        int count = Math.min(chunkBytes, length - from);
        FutureTask<ByteString> fetch = new FutureTask<>(() -> fetcher.fetch(from, count));
        pending.add(fetch);
        Thread.startVirtualThread(fetch);
        requestedBytes += count;
      }
      if (!pending.isEmpty()) {
        // A failed chunk stays at the head of the queue, so that a later read cannot skip it.
        chunk = await(pending.getFirst()).newInput();
        pending.removeFirst();
      }
    }
    return chunk;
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
    pending.forEach(fetch -> fetch.cancel(true));
  }
}
