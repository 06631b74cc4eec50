/** Compares the Redis port with a real Redis. */
@NullMarked
package dev.flotilla.system.comparison;

import org.jspecify.annotations.NullMarked;
