/**
 * The REST API for key-value data, and an API for HTTP form posts. Each class translates a set of
 * endpoints into database operations, and {@link BalancerApi} lists the classes.
 */
@NullMarked
package dev.flotilla.balancer.api;

import org.jspecify.annotations.NullMarked;
