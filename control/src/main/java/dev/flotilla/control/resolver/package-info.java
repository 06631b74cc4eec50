/**
 * Ends the transactions whose coordinators have gone. Every node runs a {@link
 * dev.flotilla.control.resolver.LockResolver} for the groups that it leads.
 *
 * <pre>
 * it finds    step     goes to           effect
 * a lock      Abort    the anchor        returns the decision, or makes sure that there is none
 *             Resolve  the lock's group  applies the lock if the decision lists it, else drops it
 * a decision  Resolve  each listed slot  applies the lock, if it is still there
 *             Forget   the anchor        deletes the decision, once every Resolve is confirmed
 * </pre>
 *
 * <p>Every step may be repeated or late, and safety rests on no timeout: aborting a coordinator
 * that is only slow costs it an attempt. So a resolver remembers nothing that a successor needs,
 * and is safe beside the coordinator and beside other resolvers. When a step fails or is refused,
 * as during a move, the lock or the decision is still there, and the leader of the slot's owner
 * finds it again. Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.control.resolver;

import org.jspecify.annotations.NullMarked;
