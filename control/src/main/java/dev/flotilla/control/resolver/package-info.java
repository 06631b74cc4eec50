/**
 * Recovery for two-phase commit: finishes the transactions whose coordinators have failed. As in
 * Percolator, the group of a transaction's primary key stores the commit decision. Unlike in
 * Percolator, this cleanup runs in the background: every node runs a {@link
 * dev.flotilla.control.resolver.LockResolver} for the groups that it leads.
 *
 * <pre>
 * found       step     sent to            effect
 * a lock      Abort    the primary group  returns the commit decision, or ensures there will be none
 *             Resolve  the lock's group   commits the lock if the decision lists it, else drops it
 * a decision  Resolve  each listed slot   commits the lock, if it still exists
 *             Forget   the primary group  deletes the decision, once every Resolve is confirmed
 * </pre>
 *
 * <p>Every step may be repeated or delayed, and safety does not depend on timeouts: aborting the
 * transaction of a coordinator that is merely slow only forces a retry. A resolver therefore keeps
 * no state that a successor needs, and may run concurrently with the coordinator and with other
 * resolvers. If a step fails or is rejected, for example during a slot migration, the lock or
 * decision remains, and the leader of the group that owns the slot finds it again. This package is
 * internal and may change at any time.
 */
@NullMarked
package dev.flotilla.control.resolver;

import org.jspecify.annotations.NullMarked;
