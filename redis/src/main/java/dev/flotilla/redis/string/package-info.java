/** The commands of strings, which are also counters and arrays of bits. */
@NullMarked
package dev.flotilla.redis.string;

import org.jspecify.annotations.NullMarked;
