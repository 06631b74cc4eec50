/**
 * Redis's snapshot files as a source and a target. {@code dev.flotilla.redis.rdb} has the format.
 */
@NullMarked
package dev.flotilla.transfer.rdb;

import org.jspecify.annotations.NullMarked;
