/** The commands of lists. */
@NullMarked
package dev.flotilla.redis.list;

import org.jspecify.annotations.NullMarked;
