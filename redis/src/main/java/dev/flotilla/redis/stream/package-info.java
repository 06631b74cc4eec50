/** Redis's commands for streams and their consumer groups. */
@NullMarked
package dev.flotilla.redis.stream;

import org.jspecify.annotations.NullMarked;
