/** Sends a state to the founders of a group, and has them found the group on it. */
@NullMarked
package dev.flotilla.backup.seed;

import org.jspecify.annotations.NullMarked;
