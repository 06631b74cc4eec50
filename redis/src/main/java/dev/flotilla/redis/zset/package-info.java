/** The commands of sorted sets. */
@NullMarked
package dev.flotilla.redis.zset;

import org.jspecify.annotations.NullMarked;
