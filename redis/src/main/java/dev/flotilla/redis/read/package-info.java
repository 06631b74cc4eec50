/**
 * Answers a connection's reads from the cache of its event loop, past the lanes.
 *
 * <p>The reads that a connection has sent together are <i>gathered</i>, and take effect at one
 * instant, which keeps their order. If the cache cannot answer one of them, all become jobs of a
 * lane.
 */
@NullMarked
package dev.flotilla.redis.read;

import org.jspecify.annotations.NullMarked;
