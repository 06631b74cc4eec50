package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Decoded;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.resp.RespDecoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the bytes that a Redis connection has received, and decodes them into commands one at a
 * time. The current command is the one that is partly received, or is decoded but not yet consumed.
 */
final class CommandReader {
  /** Buffered input up to this size is normal, and does not count as backlog. */
  private static final int READ_AHEAD_BYTES = 64 << 10;

  /** The limit on buffered input while the connection accepts no commands. */
  private static final int MAX_BACKLOG_BYTES = 8 << 20;

  /** The approximate heap overhead of one buffer. */
  private static final int BUFFER_OVERHEAD_BYTES = 128;

  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long NANOS_PER_BYTE = TimeUnit.SECONDS.toNanos(1) / (16 << 10);

  private final RespDecoder decoder;
  private final Queue<ByteBuffer> buffers = new ArrayDeque<>(1);

  private long bufferedBytes;
  private long receivedBytes;
  long lastInputNanos;

  /** False after {@link #clear}, when the rest of a partly received command will never arrive. */
  private boolean expectsMore = true;

  /** The decoded item that has not been consumed yet, or null. */
  private @Nullable Decoded next;

  /** The time after which the partly received command counts as arriving too slowly. */
  private long deadlineNanos;

  CommandReader(InputLimits limits) {
    decoder = new RespDecoder(limits);
  }

  /** Copies the bytes and releases their buffer, so a waiting client holds no direct memory. */
  void add(ByteBuf bytes, long nowNanos) {
    lastInputNanos = nowNanos;
    byte[] copy = ByteBufUtil.getBytes(bytes);
    bytes.release();
    receivedBytes += copy.length;
    bufferedBytes += copy.length + BUFFER_OVERHEAD_BYTES;
    buffers.add(ByteBuffer.wrap(copy));
  }

  /** Whether the reader needs more bytes to make progress. */
  boolean isEmpty() {
    return next == null && buffers.isEmpty();
  }

  boolean isInsideCommand() {
    return decoder.isInsideCommand();
  }

  boolean isBetweenCommands() {
    return isEmpty() && !(isInsideCommand() && expectsMore);
  }

  long receivedBytes() {
    return receivedBytes;
  }

  boolean isFull() {
    return backlogBytes() >= MAX_BACKLOG_BYTES;
  }

  /** Returns the heap size of the current command. */
  long commandBytes() {
    return next instanceof Decoded.Command decoded ? decoded.heapBytes() : decoder.heapBytes();
  }

  int announcedBytes() {
    return decoder.announcedBytes();
  }

  /** Returns the completely received arguments of the current command. */
  List<ByteString> commandArgs() {
    return next instanceof Decoded.Command decoded ? decoded.arguments() : decoder.argumentsSoFar();
  }

  long readAheadBytes() {
    return Math.min(bufferedBytes, READ_AHEAD_BYTES);
  }

  long backlogBytes() {
    return Math.max(0, bufferedBytes - READ_AHEAD_BYTES);
  }

  @Nullable Decoded peek() {
    return next;
  }

  void consume() {
    next = null;
  }

  /** Pushes a command back, so that it is returned next. The reader must be between commands. */
  void putBack(Decoded.Command command) {
    next = command;
  }

  /**
   * Decodes up to the end of a command or of one buffer. The reader must not be empty. The bytes
   * retained for a queued MULTI and watched keys count against the command's size limit.
   */
  void decode(boolean authenticated, long retainedBytes, long nowNanos) {
    ByteBuffer bytes = buffers.element();
    int before = bytes.remaining();
    if (!decoder.isInsideCommand()) {
      extendDeadline(nowNanos);
    }
    decoder.setAuthenticated(authenticated);
    decoder.setRetainedBytes(retainedBytes);
    next = decoder.next(bytes);
    int consumedBytes = before - bytes.remaining();

    deadlineNanos +=
        Math.min(consumedBytes * NANOS_PER_BYTE, nowNanos + GRACE_NANOS - deadlineNanos);
    if (!bytes.hasRemaining()) {
      bufferedBytes -= buffers.remove().capacity() + BUFFER_OVERHEAD_BYTES;
    }
  }

  /**
   * Discards the current command. Returns false if there is neither a decoded command nor a partly
   * received RESP array to skip.
   */
  boolean dropCommand() {
    boolean wasDecoded = next != null;
    next = null;
    return wasDecoded || decoder.skipCommand();
  }

  /** Returns whether the partly received command is ten seconds behind 16 KiB per second. */
  boolean isTooSlow(long nowNanos) {
    return decoder.isInsideCommand() && nowNanos - deadlineNanos > 0;
  }

  /** Restarts the timeout, for a new command or after a delay that the balancer has caused. */
  void extendDeadline(long nowNanos) {
    deadlineNanos = nowNanos + GRACE_NANOS;
  }

  /** Drops all input. No more bytes may be added. */
  void clear() {
    expectsMore = false;

    buffers.clear();

    bufferedBytes = 0;
    next = null;
    var _ = decoder.skipCommand();
  }
}
