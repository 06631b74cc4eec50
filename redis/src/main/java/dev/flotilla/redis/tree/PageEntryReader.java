package dev.flotilla.redis.tree;

/** Decodes an entry of a B+tree leaf into an element of the collection. */
@FunctionalInterface
interface PageEntryReader<T> {
  T read(Page leaf, int index);
}
