/**
 * Clients of the real Redis engines of two balancers, and a sequential model of what they may see.
 */
@NullMarked
package dev.flotilla.simulation.redis;

import org.jspecify.annotations.NullMarked;
