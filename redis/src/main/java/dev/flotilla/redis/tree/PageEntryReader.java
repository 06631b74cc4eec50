package dev.flotilla.redis.tree;

/** Turns an entry of a leaf into an element. */
@FunctionalInterface
interface PageEntryReader<T> {
  T read(Page leaf, int index);
}
