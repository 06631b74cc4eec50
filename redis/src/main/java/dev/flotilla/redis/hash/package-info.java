/** The Redis hash commands, including those for per-field expiration. */
@NullMarked
package dev.flotilla.redis.hash;

import org.jspecify.annotations.NullMarked;
