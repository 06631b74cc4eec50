/**
 * Leader discovery and membership tracking for each Raft group. All requests to a group share this
 * state.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.leader;

import org.jspecify.annotations.NullMarked;
