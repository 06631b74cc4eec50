/**
 * Consistent hashing with virtual nodes. Unlike the textbook ring, this one assigns a fixed set of
 * slots, rather than individual keys, to groups. All functions are pure.
 */
@NullMarked
package dev.flotilla.control.ring;

import org.jspecify.annotations.NullMarked;
