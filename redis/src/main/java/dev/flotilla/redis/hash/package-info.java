/** The commands of hashes. */
@NullMarked
package dev.flotilla.redis.hash;

import org.jspecify.annotations.NullMarked;
