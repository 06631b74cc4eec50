/**
 * Model-based linearizability testing of the Redis API. Simulated clients use the production Redis
 * engines of two balancers, and their replies are checked against a sequential model of Redis.
 */
@NullMarked
package dev.flotilla.simulation.redis;

import org.jspecify.annotations.NullMarked;
