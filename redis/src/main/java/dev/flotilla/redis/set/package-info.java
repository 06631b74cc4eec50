/** Redis's set commands. */
@NullMarked
package dev.flotilla.redis.set;

import org.jspecify.annotations.NullMarked;
