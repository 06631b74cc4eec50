/**
 * The HTTP API for data. Each class translates one part of it into operations on the database;
 * {@link dev.flotilla.balancer.api.BalancerApi} lists them.
 */
@NullMarked
package dev.flotilla.balancer.api;

import org.jspecify.annotations.NullMarked;
