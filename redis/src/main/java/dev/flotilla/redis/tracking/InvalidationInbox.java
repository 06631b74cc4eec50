package dev.flotilla.redis.tracking;

import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.resp.Broadcast;

/**
 * A connection that receives CLIENT TRACKING invalidations, either for its own reads or redirected
 * from other connections.
 */
public interface InvalidationInbox {
  /** Returns whether the connection's user has permission to read the keys. */
  boolean mayRead(KeyInterval keys);

  boolean isClosed();

  /**
   * Sends an invalidation to the client.
   *
   * @param names an array of keys, or the null reply to invalidate all keys
   */
  void invalidate(Broadcast names, boolean redirected);

  /**
   * Reports that the target of this connection's REDIRECT, which has the given client ID, has
   * closed.
   */
  void redirectBroken(long id);
}
