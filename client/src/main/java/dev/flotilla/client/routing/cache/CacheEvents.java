package dev.flotilla.client.routing.cache;

/**
 * Receives metrics events from a balancer's read cache. Before the cache serves a linearizable
 * read, it holds a roll call: a majority of the group's voters confirms the leader, and the leader
 * returns the keys that have changed and the records that the cache lacks. The methods are called
 * on the cache's event loop and must be fast.
 */
public interface CacheEvents {
  CacheEvents NONE = new CacheEvents() {};

  /** Records that a majority confirmed a group's leader for the given number of reads. */
  default void onLeaderConfirmed(int reads) {}

  /** Records keys served from records that were cached before their reads arrived. */
  default void onHit(int keys) {}

  /** Records keys served from records that a roll call had to fetch. */
  default void onFetch(int keys) {}

  /** Records keys that the cache could not serve, and that were read from the leader instead. */
  default void onFallback(int keys) {}

  /** Records keys served as stale reads, without waiting for a roll call. */
  default void onStaleRead(int keys) {}

  /**
   * Records that a read-modify-write command read a cached record without a roll call. The
   * command's commit checks that the record was current.
   */
  default void onSpeculativeRead() {}

  /**
   * Records that all of a group's records were dropped, because its leader did not recognise the
   * cache's position in the leader's log of changed keys.
   */
  default void onGroupInvalidated() {}

  /** Records that the cache's heap usage changed by the given number of bytes. */
  default void onGrowth(long bytes) {}
}
