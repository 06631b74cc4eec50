package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.memory.SharedBuffers;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Queues and incrementally encodes the unsent replies of one connection. Replies are encoded only
 * as the socket accepts bytes, so values are not copied for a client that does not read.
 */
public final class RespEncoder {
  /** The free buffer space that {@link #fill} needs: enough for the longest line with a number. */
  public static final int MIN_FREE_BYTES = 32;

  /**
   * The memory overhead of a reply or nested item, excluding its strings. This is also an upper
   * bound on its RESP framing.
   */
  private static final int ITEM_OVERHEAD_BYTES = 48;

  private static final ByteString COLON = ByteString.copyFromUtf8(":");

  /** A reply, or a broadcast's messages. {@code shared} is null unless others share the memory. */
  private record QueuedReply(
      RespVersion version,
      Object content,
      long heapBytes,
      SharedBuffers<Broadcast>.@Nullable Buffer shared) {}

  private final ArrayDeque<QueuedReply> queue = new ArrayDeque<>(1);

  /** The iterators of the partially encoded aggregates, innermost first. */
  private final ArrayDeque<Iterator<? extends Reply>> openAggregates = new ArrayDeque<>(1);

  /** The reply being encoded, or null if there is none. */
  private @Nullable QueuedReply current;

  /** The unwritten rest of a string whose CRLF is still to be written, or null. */
  private @Nullable ByteString remainingText;

  private long heapBytes;
  private long sharedBytes;

  /** Returns the wire encoding of a reply. */
  public static ByteString encode(RespVersion version, Reply reply) {
    RespEncoder encoder = new RespEncoder();
    encoder.add(version, reply);
    ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(encoder.heapBytes + MIN_FREE_BYTES));
    encoder.fill(out);
    return ByteString.copyFrom(out.flip());
  }

  /** Queues a reply, and returns its estimated memory. */
  public long add(RespVersion version, Reply reply) {
    long bytes = heapBytes(version, reply);
    queue.add(new QueuedReply(version, reply, bytes, null));
    heapBytes += bytes;
    return bytes;
  }

  /**
   * Queues the messages of a broadcast. {@code shared}, if not null, is closed once they are
   * encoded or dropped.
   */
  public void add(
      RespVersion version, Broadcast broadcast, SharedBuffers<Broadcast>.@Nullable Buffer shared) {
    queue.add(new QueuedReply(version, broadcast, broadcast.heapBytes, shared));
    heapBytes += broadcast.heapBytes;
    sharedBytes += shared == null ? 0 : broadcast.heapBytes;
  }

  /** Returns the part of {@link #heapBytes()} that other connections may share. */
  public long sharedBytes() {
    return sharedBytes;
  }

  private void release(QueuedReply done) {
    heapBytes -= done.heapBytes;
    if (done.shared != null) {
      sharedBytes -= done.heapBytes;
      done.shared.close();
    }
  }

  /** Removes the reply that has just been added. */
  public void removeLast() {
    heapBytes -= queue.removeLast().heapBytes;
  }

  public boolean isEmpty() {
    return heapBytes == 0;
  }

  /**
   * Returns the estimated memory of the replies that are not completely encoded, which is also an
   * upper bound on their encoded size.
   */
  public long heapBytes() {
    return heapBytes;
  }

  public void clear() {
    queue.forEach(this::release);
    if (current != null) {
      release(current);
    }
    queue.clear();
    openAggregates.clear();
    current = null;
    remainingText = null;
  }

  /** Returns the estimated memory of a reply. */
  public static long heapBytes(RespVersion version, Reply reply) {
    return ITEM_OVERHEAD_BYTES
        + switch (reply) {
          case Reply.Bulk bulk -> bulk.value().size();
          case Reply.Status status -> status.text().size();
          case Reply.Int _, Reply.Null _, Reply.Real _, Reply.Bool _ -> 0;
          case Reply.Array array -> heapBytes(version, array.items());
          case Reply.Failure failure -> failure.text().size();
          case Reply.MapOf map -> heapBytes(version, map.items());
          case Reply.SetOf set -> heapBytes(version, set.items());
          case Reply.Push push -> heapBytes(version, push.items());
          case Reply.Pairs pairs -> heapBytes(version, pairs.items());
          case Reply.BigNumber number -> number.digits().size();
          case Reply.Verbatim verbatim -> verbatim.text().size();
          case Reply.Versioned both ->
              heapBytes(version, version == RespVersion.RESP2 ? both.resp2() : both.resp3());
        };
  }

  static long heapBytes(RespVersion version, List<? extends Reply> items) {
    long bytes = 0;
    for (Reply item : items) {
      bytes += heapBytes(version, item);
    }
    return bytes;
  }

  /** Encodes until no reply is left, or fewer than {@link #MIN_FREE_BYTES} bytes are free. */
  public void fill(ByteBuffer out) {
    while (!isEmpty()) {
      QueuedReply reply = current;
      Iterator<? extends Reply> items = openAggregates.peek();
      if (reply != null && remainingText == null && items == null) {
        release(reply);
        current = null;
      } else if (remainingText == null && items != null && !items.hasNext()) {
        openAggregates.pop();
      } else if (out.remaining() < MIN_FREE_BYTES) {
        return;
      } else if (remainingText != null) {
        continueText(remainingText, out);
      } else if (reply != null && items != null) {
        begin(reply.version, items.next(), out);
      } else {
        QueuedReply next = queue.remove();
        current = next;
        if (next.content instanceof Reply single) {
          begin(next.version, single, out);
        } else {
          openAggregates.push(((Broadcast) next.content).messages.iterator());
        }
      }
    }
  }

  private void continueText(ByteString rest, ByteBuffer out) {
    int freeBytes = out.remaining() - 2;
    if (rest.size() <= freeBytes) {
      rest.copyTo(out);
      endLine(out);
      remainingText = null;
    } else {
      rest.substring(0, freeBytes).copyTo(out);
      remainingText = rest.substring(freeBytes);
    }
  }

  private void begin(RespVersion version, Reply reply, ByteBuffer out) {
    switch (reply instanceof Reply.Bulk ? reply : Reply.forVersion(version, reply)) {
      case Reply.Bulk bulk -> beginString('$', bulk.value(), out);
      case Reply.Status status -> beginLine('+', status.text(), out);
      case Reply.Int integer -> writeNumberLine(':', integer.value(), out);
      case Reply.Null none -> {
        if (version == RespVersion.RESP3) {
          endLine(out.put((byte) '_'));
        } else {
          writeNumberLine(none == Reply.Null.BULK ? '$' : '*', -1, out);
        }
      }
      case Reply.Array array -> beginItems('*', array.items(), 1, out);
      case Reply.Failure failure -> beginLine('-', failure.text(), out);
      case Reply.MapOf map -> beginItems('%', map.items(), 2, out);
      case Reply.SetOf set -> beginItems('~', set.items(), 1, out);
      case Reply.Push push -> beginItems('>', push.items(), 1, out);
      case Reply.Real real ->
          beginLine(',', ByteString.copyFromUtf8(DoubleText.of(real.value())), out);
      case Reply.Bool bool -> endLine(out.put((byte) '#').put((byte) (bool.value() ? 't' : 'f')));
      case Reply.BigNumber number -> beginLine('(', number.digits(), out);
      case Reply.Verbatim verbatim ->
          beginString(
              '=',
              ByteString.copyFromUtf8(verbatim.format()).concat(COLON).concat(verbatim.text()),
              out);
      case Reply.Pairs _, Reply.Versioned _ ->
          throw new IllegalStateException("a reply that belongs to no version");
    }
  }

  private void beginString(char type, ByteString value, ByteBuffer out) {
    writeNumberLine(type, value.size(), out);
    remainingText = value;
  }

  private void beginLine(char type, ByteString line, ByteBuffer out) {
    out.put((byte) type);
    remainingText = withoutLineBreaks(line);
  }

  private void beginItems(char type, List<? extends Reply> items, int perEntry, ByteBuffer out) {
    writeNumberLine(type, items.size() / perEntry, out);
    openAggregates.push(items.iterator());
  }

  /** Replaces CR and LF with spaces, so that quoted user input cannot pass for the next reply. */
  private static ByteString withoutLineBreaks(ByteString line) {
    byte[] copy = null;
    for (int i = 0; i < line.size(); i++) {
      if (line.byteAt(i) == '\r' || line.byteAt(i) == '\n') {
        copy = copy == null ? line.toByteArray() : copy;
        copy[i] = ' ';
      }
    }
    return copy == null ? line : UnsafeByteOperations.unsafeWrap(copy);
  }

  private static void writeNumberLine(char type, long value, ByteBuffer out) {
    out.put((byte) type);
    if (value < 0) {
      out.put((byte) '-');
    }
    int end = out.position() + 1;
    for (long rest = value / 10; rest != 0; rest /= 10) {
      end++;
    }
    long rest = value;
    for (int i = end - 1; i >= out.position(); i--, rest /= 10) {
      out.put(i, (byte) ('0' + Math.abs((int) (rest % 10))));
    }
    endLine(out.position(end));
  }

  private static void endLine(ByteBuffer out) {
    out.put((byte) '\r').put((byte) '\n');
  }
}
