/**
 * The cached read path: serves a connection's read-only commands from the record cache of its event
 * loop. Such reads bypass the lanes (queues of commands that share keys and run as one batch).
 *
 * <p>Reads that a connection has sent together take effect at a single instant, which preserves
 * their order. If the cache cannot serve one of them, all of them run in a lane.
 */
@NullMarked
package dev.flotilla.redis.read;

import org.jspecify.annotations.NullMarked;
