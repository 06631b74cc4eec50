/** Reads each group's history once and distributes it to the watchers of all protocols. */
@NullMarked
package dev.flotilla.balancer.watch;

import org.jspecify.annotations.NullMarked;
