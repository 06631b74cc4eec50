/** Redis's sorted set commands. */
@NullMarked
package dev.flotilla.redis.zset;

import org.jspecify.annotations.NullMarked;
