package dev.flotilla.client.routing.cache;

/**
 * Receives metrics events from a balancer's read cache. The methods are called on the cache's event
 * loop and must be fast.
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

  /** Records that a read-modify-write command read a cached record without a roll call. */
  default void onSpeculativeRead() {}

  /** Records that a group's records were dropped, because its leader did not know the cursor. */
  default void onGroupInvalidated() {}

  /** Records that the cache's heap usage changed by the given number of bytes. */
  default void onGrowth(long bytes) {}
}
