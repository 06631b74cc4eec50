/** Redis's string commands, including those for counters and bitmaps. */
@NullMarked
package dev.flotilla.redis.string;

import org.jspecify.annotations.NullMarked;
