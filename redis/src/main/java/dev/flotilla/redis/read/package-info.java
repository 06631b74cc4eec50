/**
 * The cached read path: serves a connection's read-only commands from the record cache of its event
 * loop, bypassing the lanes. Reads that were sent together take effect at a single instant, which
 * preserves their order. If the cache cannot serve one of them, all of them run in a lane.
 */
@NullMarked
package dev.flotilla.redis.read;

import org.jspecify.annotations.NullMarked;
