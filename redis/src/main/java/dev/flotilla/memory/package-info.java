/**
 * A balancer's memory. The {@link dev.flotilla.memory.MemoryPlan} divides the heap and the direct
 * memory into named {@linkplain dev.flotilla.memory.Account accounts}, and the {@link
 * dev.flotilla.memory.MemoryPool} tracks their use. The accounts' limits add up to more than the
 * pool, so that one kind of load can use much of it, and the pool bounds their sum.
 *
 * <p>When memory is short, the caches shrink first. Then senders wait. Memory that is in use before
 * it can be refused, such as the reply to a write, is reserved by force. If there is too much of
 * that, the connection that holds the most is closed.
 *
 * <p>Waiting cannot deadlock, for these reasons:
 *
 * <ul>
 *   <li>A request that waits while it holds memory, such as a partly received command, holds it in
 *       {@code REQUESTS}. The pool has room for the largest request beside that whole account.
 *   <li>Only the request whose {@linkplain dev.flotilla.memory.MemoryPool#largeTurns turn} it is
 *       waits for memory in {@code LARGE}. All other memory in that account, in {@code COMMANDS}
 *       and in {@code RANGES} is released without waiting for more.
 * </ul>
 *
 * <p>So the first request in the queue always gets its memory. The exception is a pool that
 * thousands of connections, watches and subscriptions fill; the request then times out.
 */
@NullMarked
package dev.flotilla.memory;

import org.jspecify.annotations.NullMarked;
