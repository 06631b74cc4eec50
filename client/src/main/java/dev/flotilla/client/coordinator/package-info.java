/**
 * The coordinator's side of two-phase commit, and consistent reads across groups. As in Percolator,
 * the coordinator runs in the client (or balancer), and the primary key's group stores the
 * decision. Unlike in Percolator, there is no timestamp oracle, and the primary's group commits
 * without a prepare phase.
 *
 * <p>The coordinator divides each transaction or snapshot read into steps, and passes them to the
 * router, which sends each request to its group's leader. The coordinator owns no clock or thread
 * and never blocks.
 *
 * <p>Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.client.coordinator;

import org.jspecify.annotations.NullMarked;
