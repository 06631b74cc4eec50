/**
 * Shared-nothing read caches, one for each of a balancer's event loops. Each cache validates its
 * records with its own ReadIndex-style quorum checks, in which a group's leader also reports the
 * keys that have changed.
 */
@NullMarked
package dev.flotilla.balancer.cache;

import org.jspecify.annotations.NullMarked;
