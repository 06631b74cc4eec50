/** The Redis list commands, including the blocking pops. */
@NullMarked
package dev.flotilla.redis.list;

import org.jspecify.annotations.NullMarked;
