/**
 * The composition root of a balancer's Redis command engine, which uses event loops with thread
 * confinement and message passing.
 *
 * <ul>
 *   <li>A <i>connection loop</i> owns its connections, their sessions and a read cache. It serves
 *       cached reads and sends plain SETs without involving the engine loop.
 *   <li>The <i>engine loop</i> owns the lanes, the blocked commands, the subscriptions and the keys
 *       of client tracking. In a balancer, the first connection loop is also the engine loop, but
 *       uses the same messages as the other loops.
 *   <li><i>Worker threads</i> run scripts and large commands. The engine loop does not touch a
 *       batch while a worker runs it.
 * </ul>
 *
 * <p>Each connection loop has one {@code Mailbox} to the engine loop and one from it. Mailboxes are
 * FIFO, so the commands of a pipeline reach the lanes in order, and a Pub/Sub message or an
 * invalidation never overtakes an earlier reply on its connection.
 *
 * <p>The threads share only thread-safe caches, settings and counters, and the state whose changes
 * must take effect before a message could arrive: a client's permissions, whether a connection has
 * closed or its pipeline has failed, and the {@code KeysInUse}.
 */
@NullMarked
package dev.flotilla.redis.engine;

import org.jspecify.annotations.NullMarked;
