/**
 * etcd's v3 API over one group with an ordered keyspace: other programs' etcd clients work with
 * this store unchanged. {@link dev.flotilla.balancer.etcd.EtcdServices} provides the gRPC services.
 * Each call is one command or query of the group; the state machine decides, and a service only
 * translates. Nothing here blocks.
 *
 * <h2>Watches</h2>
 *
 * A watch is a position in the history. One reader for each balancer follows the history and gives
 * each event to the watches that want it, so 10,000 watches cost the group as much as one. A watch
 * that begins in the past, or whose client is slow, reads separately until it has caught up. It has
 * no queue, so memory does not depend on the slowest client.
 *
 * <h2>Locks and elections</h2>
 *
 * Each contender for the lock {@code NAME} puts a key {@code NAME/LEASE}, and the oldest key has
 * the lock. When the lease ends, the key is deleted.
 *
 * <p><b>A lock alone protects nothing outside the store.</b> Its holder may pause, for a garbage
 * collection or a slow disk, and keep writing after its lease has ended and another client has the
 * lock. The {@code create_revision} of the lock's key is the <i>fencing token</i> against that:
 * each holder has a greater one than all before. In an election it is {@code leader.rev}. Send it
 * with every write to a storage or device, which remembers the greatest one it has seen and refuses
 * smaller ones. Writes to this store itself are safe in a transaction that compares the {@code
 * create_revision} of the key.
 *
 * <h2>Unsupported etcd features</h2>
 *
 * <ul>
 *   <li>Alarms raised by hand.
 *   <li>Changes of members and of the leader: the flotilla command makes them. Clients see the live
 *       balancers as members.
 *   <li>{@code HashKV} of older revisions.
 * </ul>
 *
 * Such calls end with {@code UNIMPLEMENTED}.
 */
@NullMarked
package dev.flotilla.balancer.etcd;

import org.jspecify.annotations.NullMarked;
