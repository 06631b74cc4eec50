/** Puts the sessions, the lanes and the subscriptions of one balancer together. */
@NullMarked
package dev.flotilla.redis.engine;

import org.jspecify.annotations.NullMarked;
