package dev.flotilla.redis.tree;

/**
 * When pages are split. Only tests use other sizes than the standard ones, to get deep trees.
 *
 * @param hashRootBytes what a hash keeps in its root alone. It is larger than a page, so that a
 *     session or a job needs one read and keeps the order of its fields.
 * @param separatorBytes part of the format: a tree is read with the length that it was written with
 */
record PageSizes(int pageBytes, int hashRootBytes, int separatorBytes) {
  static final PageSizes STANDARD = new PageSizes(2048, 8192, 128);
}
