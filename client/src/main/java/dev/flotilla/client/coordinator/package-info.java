/**
 * The coordinator of a router's transactions and snapshots. It divides each into steps, which the
 * router brings to their groups. Like the router it has no clock or thread, and never blocks.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.coordinator;

import org.jspecify.annotations.NullMarked;
