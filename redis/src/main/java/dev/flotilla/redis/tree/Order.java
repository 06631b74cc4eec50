package dev.flotilla.redis.tree;

/** What decides the place of an element in its tree. */
enum Order {
  POSITION,
  /** Leaves divide the hashes of keys between them. Within a leaf the oldest entry comes first. */
  HASH,
  KEY
}
