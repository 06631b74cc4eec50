/**
 * Shared-nothing read caches, one for each of a balancer's event loops. Each cache validates its
 * records with its own roll calls.
 */
@NullMarked
package dev.flotilla.balancer.cache;

import org.jspecify.annotations.NullMarked;
