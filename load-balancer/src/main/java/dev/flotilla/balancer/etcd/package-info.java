/**
 * A protocol adapter for etcd's v3 API, so that etcd clients work with this store unchanged. The
 * API is served from one Raft group that stores an ordered, multi-version set of keys. {@link
 * dev.flotilla.balancer.etcd.EtcdServices} provides the gRPC services. Each call becomes one
 * command or query of the group: the state machine implements the semantics, and a service only
 * translates. Nothing in this package blocks.
 *
 * <h2>Watches</h2>
 *
 * A watch is a cursor into the revision history. A single reader per balancer tails the history and
 * fans each event out to the matching watches, so 10,000 watches cost the group as much as one. A
 * watch that starts at an old revision, or whose client is slow, reads separately until it has
 * caught up. Watches have no queues, so memory use does not depend on the slowest client.
 *
 * <h2>Locks and elections</h2>
 *
 * Each contender for the lock {@code NAME} puts a key {@code NAME/LEASE}, and the oldest key holds
 * the lock. When the lease ends, the key is deleted.
 *
 * <p><b>A lock alone protects nothing outside the store.</b> The holder may pause, because of a
 * garbage collection or a slow disk, and keep writing after its lease has expired and another
 * client has acquired the lock. To prevent that, use the {@code create_revision} of the lock's key
 * as a <i>fencing token</i>: each holder's token is greater than all earlier ones. In an election,
 * the token is {@code leader.rev}. Send the token with every write to an external system, which
 * must remember the greatest token it has seen and reject smaller ones. Writes to this store itself
 * are safe in a transaction that compares the key's {@code create_revision}.
 *
 * <h2>Unsupported etcd features</h2>
 *
 * <ul>
 *   <li>Raising alarms manually.
 *   <li>Membership changes and leadership transfers, which are made with the {@code flotilla}
 *       command. Clients see the live balancers as members.
 *   <li>{@code HashKV} at older revisions.
 * </ul>
 *
 * Such calls fail with {@code UNIMPLEMENTED}.
 */
@NullMarked
package dev.flotilla.balancer.etcd;

import org.jspecify.annotations.NullMarked;
