/**
 * Leader discovery, membership tracking and a circuit breaker for each Raft group. Nothing here
 * depends on a caller's request.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.leader;

import org.jspecify.annotations.NullMarked;
