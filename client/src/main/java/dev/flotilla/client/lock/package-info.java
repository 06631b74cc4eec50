/**
 * Fair distributed locks and leader election by etcd's lease-based queue recipe, without threads,
 * clocks or sockets. The Java client and the balancer's Lock and Election services both run it.
 *
 * <p>Each contender for the lock NAME writes the key {@code NAME/LEASE} with its lease, as etcd's
 * client libraries do. The oldest such key holds the lock, and its create revision is the fencing
 * token. Every other contender waits for the deletion of the key before its own. Other keys below
 * the name, such as {@code NAME/last-run} or those of the lock {@code NAME/part}, do not count.
 *
 * <p>{@code KeyLease} is the simpler lock in a sharded key, which a transaction can require.
 */
@NullMarked
package dev.flotilla.client.lock;

import org.jspecify.annotations.NullMarked;
