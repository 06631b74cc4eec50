/**
 * Change feed fan-out. Each group's history of key changes is read once per balancer, and
 * distributed to the watchers of all protocols.
 */
@NullMarked
package dev.flotilla.balancer.watch;

import org.jspecify.annotations.NullMarked;
