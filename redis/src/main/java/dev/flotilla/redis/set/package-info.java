/** The commands of sets. */
@NullMarked
package dev.flotilla.redis.set;

import org.jspecify.annotations.NullMarked;
