/** Gives each of a balancer's event loops a cache of records, with its own roll calls. */
@NullMarked
package dev.flotilla.balancer.cache;

import org.jspecify.annotations.NullMarked;
