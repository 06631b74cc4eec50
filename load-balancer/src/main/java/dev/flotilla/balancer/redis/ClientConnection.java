package dev.flotilla.balancer.redis;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.session.SessionPeer;
import org.jspecify.annotations.Nullable;

/** A connection as its event loop and the port's commands see it. Only that loop may use it. */
interface ClientConnection extends SessionPeer {
  RedisClient client();

  /** Writes replies, and takes the commands that have waited for them. */
  void work();

  /** Asks admission control again for the command that is waiting. */
  void retry();

  /** Applies the timeouts. It is called once a second. */
  void check();

  boolean isBlocked();

  /** Whether the connection has no unanswered command and no unsent reply. */
  boolean isQuiet();

  long memoryBytes();

  /**
   * Takes no more commands, and closes once those that it has taken are answered.
   *
   * @param reason null if the client has exceeded no limit
   */
  void finish(@Nullable CloseReason reason);

  /** Like {@link #finish}, but also answers the next command with this error. */
  void fail(Reply error, CloseReason reason);

  /** Closes at once, without the replies that are not sent yet. */
  void close(@Nullable CloseReason reason);
}
