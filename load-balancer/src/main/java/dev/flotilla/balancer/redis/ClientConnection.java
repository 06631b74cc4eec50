package dev.flotilla.balancer.redis;

import dev.flotilla.memory.MemoryPool.Evictable;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.session.SessionConnection;
import org.jspecify.annotations.Nullable;

/**
 * A Redis client connection, as seen by its event loop and by commands such as CLIENT. All methods
 * must be called on that event loop.
 */
interface ClientConnection extends SessionConnection, Evictable {
  RedisClient client();

  /** Writes pending replies, and submits the received commands that backpressure had held back. */
  void processPending();

  /** Retries the next command, if admission control had no capacity for it. */
  void retryAdmission();

  @Override
  default String callerName() {
    return client().identity.caller().shareName();
  }

  @Override
  default RespVersion version() {
    return client().version;
  }

  /** Enforces the connection's timeouts. This method is called once per second. */
  void checkTimeouts();

  boolean isBlocked();

  /** Whether the connection has no unanswered command and no unsent reply. */
  boolean isIdle();

  long memoryBytes();

  /**
   * Stops accepting commands, and closes the connection once the accepted ones have been answered.
   * The reason is null if the client has not exceeded any limit.
   */
  void drainAndClose(@Nullable CloseReason reason);

  /** Like {@link #drainAndClose}, but also answers the next command with this error. */
  void fail(Reply error, CloseReason reason);

  /** Closes the connection immediately, discarding unsent replies. */
  void close(@Nullable CloseReason reason);
}
