package dev.flotilla.redis.tracking;

import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.resp.Reply;

/** A connection as the receiver of invalidations: its own, or those that others redirect to it. */
public interface InvalidationInbox {
  boolean mayRead(KeyInterval keys);

  boolean isClosed();

  /**
   * @param names an array of keys, or the null reply for all keys
   */
  void invalidate(Reply names, boolean redirected);

  /** Reports that the connection which should get the invalidations has closed. */
  void redirectBroken(long id);
}
