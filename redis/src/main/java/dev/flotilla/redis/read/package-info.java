/**
 * Answers a connection's reads from the cache of its event loop, bypassing the lanes.
 *
 * <p>Reads that a connection has sent together take effect at one instant, which keeps their order.
 * If the cache cannot answer one of them, all become jobs of a lane.
 */
@NullMarked
package dev.flotilla.redis.read;

import org.jspecify.annotations.NullMarked;
