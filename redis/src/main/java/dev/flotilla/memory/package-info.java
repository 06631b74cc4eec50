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
 * <p>One rule prevents deadlock: a request that waits for more memory holds none outside {@code
 * REQUESTS}, and also queues for the {@link dev.flotilla.memory.Reserve}. The pool has room for the
 * reserve beside that whole account. So the reserve's holder waits only for work that ends without
 * waiting for memory. Connections, watches and subscriptions are no such work, and if thousands of
 * them fill the pool, the request times out.
 */
@NullMarked
package dev.flotilla.memory;

import org.jspecify.annotations.NullMarked;
