/**
 * Chunked reading and writing of whole Redis collections, for export, import and the dashboard. The
 * package does not need the Redis command engine: it sends requests through a function that the
 * caller supplies, and blocks until the responses arrive.
 */
@NullMarked
package dev.flotilla.redis.dump;

import org.jspecify.annotations.NullMarked;
