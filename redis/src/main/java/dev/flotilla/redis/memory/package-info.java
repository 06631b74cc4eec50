/**
 * What Redis's connections and running commands reserve in the balancer's {@link
 * dev.flotilla.memory.MemoryPool}, and when they wait for it.
 */
@NullMarked
package dev.flotilla.redis.memory;

import org.jspecify.annotations.NullMarked;
