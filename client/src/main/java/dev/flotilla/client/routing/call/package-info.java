/**
 * Leader routing with exactly-once retries, based on Raft's client sessions. The router sends each
 * request to its group's leader and retries it with the same sequence number.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.routing.call;

import org.jspecify.annotations.NullMarked;
