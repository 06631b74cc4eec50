/**
 * Wires up the Redis commands of one balancer. Each object is confined to one thread, and threads
 * exchange messages.
 *
 * <ul>
 *   <li>A <i>connection loop</i> owns its connections, their sessions and a read cache. It answers
 *       cached reads and sends plain SETs by itself.
 *   <li>The <i>engine loop</i> owns the lanes, the blocked commands, the subscriptions and the
 *       tracked keys. In a balancer, the first connection loop is also the engine loop, and uses
 *       the same messages as the others.
 *   <li><i>Worker threads</i> run scripts and large commands, on a batch that the engine loop
 *       leaves alone meanwhile.
 * </ul>
 *
 * <p>Each connection loop has one {@code Mailbox} to the engine loop and one from it. A mailbox
 * keeps the order of its messages, on which two guarantees rest: a pipeline's jobs reach the lanes
 * in order, and a message or an invalidation never overtakes an earlier reply of its connection.
 *
 * <p>Threads share little else: thread-safe caches, settings and counters, and what must take
 * effect before a message could arrive, which is a client's rights, the flags of {@code JobSource},
 * and {@code KeysInUse}.
 */
@NullMarked
package dev.flotilla.redis.engine;

import org.jspecify.annotations.NullMarked;
