/** The commands that work on a key of any type. */
@NullMarked
package dev.flotilla.redis.keys;

import org.jspecify.annotations.NullMarked;
