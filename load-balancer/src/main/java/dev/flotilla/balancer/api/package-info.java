/**
 * The REST API for key-value data, together with an API for HTTP form posts. Each class translates
 * a set of endpoints into database operations; {@link dev.flotilla.balancer.api.BalancerApi} lists
 * the classes.
 */
@NullMarked
package dev.flotilla.balancer.api;

import org.jspecify.annotations.NullMarked;
