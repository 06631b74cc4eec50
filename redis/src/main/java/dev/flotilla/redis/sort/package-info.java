/** SORT, which orders a list, a set or a sorted set, also by other keys. */
@NullMarked
package dev.flotilla.redis.sort;

import org.jspecify.annotations.NullMarked;
