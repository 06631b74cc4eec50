package dev.flotilla.redis.tree;

/**
 * The size thresholds of a collection's B+trees. Only tests change them, to get deep trees.
 *
 * @param pageBytes the size above which a page is split
 * @param hashRootBytes the size up to which a hash is stored entirely in its root. Such a hash
 *     needs only one read, and keeps the order of its fields. The size exceeds a page, so that a
 *     typical web session or queued task fits
 * @param separatorBytes the maximum length of a separator key. This is part of the format: a tree
 *     must be read with the value that it was written with
 */
record PageSizes(int pageBytes, int hashRootBytes, int separatorBytes) {
  static final PageSizes STANDARD =
      new PageSizes(/* pageBytes= */ 2048, /* hashRootBytes= */ 8192, /* separatorBytes= */ 128);
}
