package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.HeapLimit;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses RESP2 replies within a fixed memory budget per pipeline, whatever the server sends. */
final class BoundedReplyReader {
  static final Reply REPLY_TOO_LARGE = Reply.error("ERR the reply is too large");

  private static final long MAX_PIPELINE_BYTES = 16 << 20;
  private static final int ITEM_OVERHEAD_BYTES = 64;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int PIECE_BYTES = 4 << 20;
  private static final int MAX_DEPTH = 8;

  private final InputStream in;
  private final int maxStringBytes;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final byte[] line = new byte[BUFFER_BYTES];
  private int next;
  private int end;
  private long remainingBytes;

  /**
   * Creates a reader. A string longer than {@code maxStringBytes} is truncated to one byte over the
   * limit, so that callers can detect it.
   */
  BoundedReplyReader(InputStream in, int maxStringBytes) {
    this.in = in;
    this.maxStringBytes = maxStringBytes;
  }

  void resetBudget() {
    remainingBytes = MAX_PIPELINE_BYTES;
  }

  /** Lets the next reply hold a large value. */
  void raiseBudget() {
    remainingBytes = Math.max(MAX_PIPELINE_BYTES, HeapLimit.VALUE_BYTES);
  }

  /** Returns the next reply, or skips one beyond the budget for {@link #REPLY_TOO_LARGE}. */
  Reply next() throws IOException {
    long before = remainingBytes;
    Reply reply = read(0);
    if (remainingBytes >= 0) {
      return reply;
    }
    remainingBytes = before;
    return REPLY_TOO_LARGE;
  }

  private Reply read(int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw protocolError();
    }
    return switch (nextByte()) {
      case '+' -> new Reply.Status(ByteString.copyFrom(line, 0, readLine()));
      case '-' -> new Reply.Failure(ByteString.copyFrom(line, 0, readLine()));
      case ':' -> Reply.integer(number());
      case '$' -> string(number());
      case '*' -> array(number(), depth);
      default -> throw protocolError();
    };
  }

  private Reply string(long length) throws IOException {
    if (length < 0) {
      return Reply.NULL;
    }
    int wanted = (int) Math.min(length, maxStringBytes + 1L);
    remainingBytes -= wanted;
    // A large value is kept in pieces, because the heap may have no contiguous space for it.
    ByteString kept = ByteString.EMPTY;
    while (remainingBytes >= 0 && kept.size() < wanted) {
      byte[] piece = new byte[Math.min(PIECE_BYTES, wanted - kept.size())];
      consume(piece.length, piece);
      kept = kept.concat(UnsafeByteOperations.unsafeWrap(piece));
    }
    consume(length + 2 - kept.size(), null);
    return Reply.bulk(kept);
  }

  /** Reads bytes into an array, or skips them if it is null. */
  private void consume(long count, byte @Nullable [] into) throws IOException {
    for (long done = 0; done < count; ) {
      fill();
      int step = (int) Math.min(count - done, end - next);
      if (into != null) {
        System.arraycopy(buffer, next, into, (int) done, step);
      }
      next += step;
      done += step;
    }
  }

  private Reply array(long length, int depth) throws IOException {
    List<Reply> items = new ArrayList<>();
    for (long i = 0; i < length; i++) {
      remainingBytes -= ITEM_OVERHEAD_BYTES;
      Reply item = read(depth + 1);
      if (remainingBytes >= 0) {
        items.add(item);
      }
    }
    return Reply.array(items);
  }

  private long number() throws IOException {
    try {
      return Long.parseLong(new String(line, 0, readLine(), StandardCharsets.ISO_8859_1));
    } catch (NumberFormatException e) {
      throw protocolError();
    }
  }

  /** Reads into {@link #line}, and returns the length. */
  private int readLine() throws IOException {
    int length = 0;
    for (byte current = nextByte(); current != '\r'; current = nextByte()) {
      if (length == line.length) {
        throw protocolError();
      }
      line[length++] = current;
    }
    if (nextByte() != '\n') {
      throw protocolError();
    }
    return length;
  }

  private byte nextByte() throws IOException {
    fill();
    return buffer[next++];
  }

  private void fill() throws IOException {
    if (next == end) {
      next = 0;
      end = Math.max(0, in.read(buffer));
      if (end == 0) {
        throw new EOFException();
      }
    }
  }

  private static IOException protocolError() {
    return new IOException("the answer is not in Redis's protocol");
  }
}
