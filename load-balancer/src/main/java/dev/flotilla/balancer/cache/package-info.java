/**
 * Shared-nothing read caches, one for each of a balancer's event loops. Each cache validates its
 * records by its own roll calls (ReadIndex-style quorum checks, which confirm the leader and return
 * the invalidated keys).
 */
@NullMarked
package dev.flotilla.balancer.cache;

import org.jspecify.annotations.NullMarked;
