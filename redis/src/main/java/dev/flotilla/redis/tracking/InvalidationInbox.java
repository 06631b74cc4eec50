package dev.flotilla.redis.tracking;

import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.resp.Broadcast;

/** A connection that receives CLIENT TRACKING invalidations, its own or redirected ones. */
public interface InvalidationInbox {
  /** Returns whether the connection's user has permission to read the keys. */
  boolean mayRead(KeyInterval keys);

  boolean isClosed();

  /** Sends an invalidation of an array of keys, or of all keys if it is the null reply. */
  void invalidate(Broadcast names, boolean redirected);

  /** Reports that the target of this connection's REDIRECT, with this client ID, has closed. */
  void redirectBroken(long id);
}
