/**
 * What is known of one group: its members, its leader, and whether it answers. Nothing here knows a
 * caller's request.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.leader;

import org.jspecify.annotations.NullMarked;
