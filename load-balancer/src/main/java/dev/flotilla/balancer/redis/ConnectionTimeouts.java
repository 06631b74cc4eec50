package dev.flotilla.balancer.redis;

import dev.flotilla.memory.Reserve;
import dev.flotilla.redis.memory.ConnectionMemory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Finds the timeout that a Redis connection has exceeded. */
final class ConnectionTimeouts {
  /** The timeout for unread replies. Such a client is gone, or would soon exhaust memory. */
  private static final long UNREAD_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** The shorter timeout while unread replies take much memory, or delay the next command. */
  private static final long SHORT_UNREAD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long LOGIN_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final RedisClient client;
  private final CommandReader reader;
  private final ReplyWriter writer;
  private final ConnectionMemory memory;
  private final CommandIntake intake;

  /** When the connection was last seen authenticated. */
  private long authenticatedNanos;

  /** When the connection was last seen sending, receiving or running anything. */
  private long activeNanos;

  private long receivedAtLastCheck;

  ConnectionTimeouts(
      RedisClient client,
      CommandReader reader,
      ReplyWriter writer,
      ConnectionMemory memory,
      CommandIntake intake,
      long now) {
    this.client = client;
    this.reader = reader;
    this.writer = writer;
    this.memory = memory;
    this.intake = intake;
    this.authenticatedNanos = now;
    this.activeNanos = now;
  }

  /** Returns why the connection must end, or null. Call it once per second. */
  @Nullable CloseReason check(long now) {
    boolean isBlocked = client.connection.isBlocked();
    if (!reader.isEmpty()) {
      reader.extendDeadline(now); // the balancer, not the client, is causing the delay
    }
    if (client.identity.mayUsePort()) {
      authenticatedNanos = now;
    } else if (isBlocked || now - authenticatedNanos > LOGIN_NANOS) {
      return isBlocked ? CloseReason.LOGIN_ENDED : CloseReason.NO_LOGIN;
    }
    boolean isActive =
        (!client.connection.isIdle() && !isBlocked)
            || reader.receivedBytes() != receivedAtLastCheck;
    receivedAtLastCheck = reader.receivedBytes();
    if (memory.reportProgress(isActive, intake.awaitsCapacity())) {
      activeNanos = now;
    } else if (now - activeNanos > Reserve.MAX_IDLE_NANOS && memory.blocksLargeRequests()) {
      return CloseReason.IDLE_WITH_LARGE_INPUT;
    }
    if (intake.waitsForTurn(now)) {
      writer.extendDeadline(now); // the client may be stuck writing while we wait for memory
    }
    boolean holdsMemory =
        intake.awaitsCapacity()
            || memory.isOverdrawn()
            || writer.heapBytes() > CommandIntake.WINDOW_BYTES;
    if (writer.stalledNanos(now) > (holdsMemory ? SHORT_UNREAD_NANOS : UNREAD_NANOS)) {
      return holdsMemory ? CloseReason.LARGE_REPLIES_UNREAD : CloseReason.REPLIES_UNREAD;
    }
    return reader.isTooSlow(now) ? CloseReason.SLOW_COMMAND : null;
  }
}
