package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.admission.ConnectionBuffers;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.SharedBuffers;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Encodes and sends a Redis connection's replies. Only one chunk at a time is copied into a socket
 * buffer, so the unsent remainder is not duplicated in memory.
 */
final class ReplyWriter implements ChannelFutureListener {

  /** The chunks written before the event loop serves other connections. */
  private static final int CHUNKS_PER_ITERATION = 16;

  private static final long MAX_WAITING_BYTES = 1 << 20;
  private static final long MIN_FREE_EVENT_BYTES = 8 << 20;

  private final Channel channel;
  private final RedisClients clients;
  private final ConnectionBuffers buffers;
  private final Runnable scheduleWrite;
  private final RespEncoder encoder = new RespEncoder();

  /** The size of the chunk whose socket write is still in progress. */
  private int sendingBytes;

  private boolean writing;
  private boolean discarding;
  private long lastProgressNanos;

  /** {@code scheduleWrite} schedules another call of {@link #write}. */
  ReplyWriter(
      Channel channel, RedisClients clients, ConnectionBuffers buffers, Runnable scheduleWrite) {
    this.buffers = buffers;

    this.channel = channel;
    this.clients = clients;
    this.scheduleWrite = scheduleWrite;
  }

  /** Queues a reply, or an error in place of an oversized one, and returns its size in memory. */
  long add(RespVersion version, Reply reply, long nowNanos) {
    if (discarding) {
      return 0;
    }
    if (isEmpty()) {
      extendDeadline(nowNanos);
    }
    long maxBytes = clients.maxReplyBytes();
    long bytes = encoder.add(version, reply);
    if (bytes > maxBytes) {
      replaceLast(version, tooLarge(maxBytes));
    }
    return bytes;
  }

  /** Queues messages that other connections get too. Their memory counts once, if there is room. */
  void add(RespVersion version, Broadcast messages, long nowNanos) {
    if (discarding) {
      return;
    }
    if (isEmpty()) {
      extendDeadline(nowNanos);
    }
    boolean isShared = messages.heapBytes >= SharedBuffers.MIN_BYTES;
    encoder.add(
        version, messages, isShared ? clients.broadcasts.tryRetain(messages, messages) : null);
  }

  /**
   * Returns whether the client keeps too much of the account of events. The threshold is dynamic,
   * so that subscribers who do not read always leave room for those who do.
   */
  boolean holdsTooManyEvents() {
    long free = clients.host().admission().memory().freeBytes(Account.EVENTS);
    return sharedBytes() > Math.max(CommandIntake.WINDOW_BYTES, 4 * free);
  }

  /**
   * Returns whether the queued messages cost little memory while others are served first. A larger
   * backlog is written at once, which slows the publishers down before it reaches a limit.
   */
  boolean canWait() {
    return sharedBytes() == encoder.heapBytes()
        && sharedBytes() <= MAX_WAITING_BYTES
        && clients.host().admission().memory().freeBytes(Account.EVENTS) > MIN_FREE_EVENT_BYTES;
  }

  long sharedBytes() {
    return encoder.sharedBytes();
  }

  /** Replaces the reply that has just been added. */
  void replaceLast(RespVersion version, Reply reply) {
    encoder.removeLast();
    encoder.add(version, reply);
  }

  void removeLast() {
    encoder.removeLast();
  }

  static Reply.Failure tooLarge(long maxBytes) {
    return Reply.error(
        "ERR the command has run, but its reply takes more than "
            + maxBytes
            + " bytes"
            + InputLimits.RAISE_LIMIT_HINT);
  }

  boolean isEmpty() {
    return sendingBytes == 0 && encoder.isEmpty();
  }

  long heapBytes() {
    return encoder.heapBytes() + sendingBytes;
  }

  void write() {
    writing = true;
    for (int i = 0; i < CHUNKS_PER_ITERATION && canWrite(); i++) {
      int size =
          (int) Math.min(buffers.writeBytes(), encoder.heapBytes() + RespEncoder.MIN_FREE_BYTES);
      ByteBuf chunk = channel.alloc().ioBuffer(size);
      ByteBuffer view = chunk.internalNioBuffer(0, size);
      encoder.fill(view);
      sendingBytes = size - view.remaining();
      clients.metrics().sentBytes.add(sendingBytes);
      channel.writeAndFlush(chunk.writerIndex(sendingBytes)).addListener(this);
    }
    writing = false;
    buffers.setBlockedBytes(sendingBytes);
    if (canWrite()) {
      scheduleWrite.run();
    }
  }

  private boolean canWrite() {
    return sendingBytes == 0 && !encoder.isEmpty();
  }

  @Override
  public void operationComplete(ChannelFuture sent) {
    sendingBytes = 0;
    if (!sent.isSuccess()) {
      discard();
      // A client that has gone may have left commands in the socket, which must still be read.
      if (!(sent.cause() instanceof IOException)) {
        channel.close();
      }
      scheduleWrite.run();
    } else if (!writing) {
      buffers.setBlockedBytes(0);
      extendDeadline(clients.host().nanoTime());
      scheduleWrite.run();
    }
  }

  /** Returns how long the client has left its replies unread. */
  long stalledNanos(long nowNanos) {
    return isEmpty() ? 0 : nowNanos - lastProgressNanos;
  }

  /** Restarts the timeout for unread replies. */
  void extendDeadline(long nowNanos) {
    lastProgressNanos = nowNanos;
  }

  boolean isDiscarding() {
    return discarding;
  }

  /** Drops the queued replies and all later ones, because the client has disconnected. */
  void discard() {
    discarding = true;
    encoder.clear();
  }
}
