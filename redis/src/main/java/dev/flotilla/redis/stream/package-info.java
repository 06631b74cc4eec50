/** The commands of streams and of their consumer groups. */
@NullMarked
package dev.flotilla.redis.stream;

import org.jspecify.annotations.NullMarked;
