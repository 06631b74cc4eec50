/** The commands of streams, which have no consumer groups. */
@NullMarked
package dev.flotilla.redis.stream;

import org.jspecify.annotations.NullMarked;
