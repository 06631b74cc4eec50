/**
 * Paginated scatter-gather scans that list, count and delete the keys of a Redis database across
 * all Raft groups, for SCAN, KEYS, DBSIZE, INFO and FLUSHDB.
 */
@NullMarked
package dev.flotilla.redis.listing;

import org.jspecify.annotations.NullMarked;
