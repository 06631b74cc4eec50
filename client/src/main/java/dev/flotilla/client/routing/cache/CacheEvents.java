package dev.flotilla.client.routing.cache;

/** Receives the events of a cache, for metrics. Called on its loop; must be fast. */
public interface CacheEvents {
  CacheEvents NONE = new CacheEvents() {};

  /** A majority has confirmed a group's leader for so many reads. */
  default void confirmed(int reads) {}

  /** So many keys were answered by records that the cache had before their reads arrived. */
  default void hit(int keys) {}

  /** So many keys were answered by records that a roll call had to fetch. */
  default void fetched(int keys) {}

  /** So many keys were left to an ordinary read. */
  default void passedOn(int keys) {}

  /** So many keys were answered without waiting for a roll call. */
  default void answeredStale(int keys) {}

  /** A write runs on a record that only its commit will check. */
  default void guessed() {}

  /** All records of a group were dropped, because its leader did not know the cursor. */
  default void emptied() {}

  /** The cache has taken so many more bytes of the heap. */
  default void grown(long bytes) {}
}
