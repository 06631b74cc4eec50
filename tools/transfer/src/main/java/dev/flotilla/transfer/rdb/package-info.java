/**
 * Import and export of RDB files, Redis's snapshot format. The format itself is implemented in
 * {@code dev.flotilla.redis.rdb}.
 */
@NullMarked
package dev.flotilla.transfer.rdb;

import org.jspecify.annotations.NullMarked;
