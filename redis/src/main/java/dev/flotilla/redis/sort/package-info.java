/**
 * Redis's SORT command, which orders the elements of a list, set or sorted set, optionally by the
 * values of other keys.
 */
@NullMarked
package dev.flotilla.redis.sort;

import org.jspecify.annotations.NullMarked;
