/**
 * Wait queues for blocking commands such as BLPOP, and the watches that wake them.
 *
 * <p>A blocking command that finds nothing is parked in a wait queue for each of its keys, without
 * polling. It runs again when one of those keys is written: immediately if this balancer wrote the
 * key, and otherwise when a watch reports the write. A wakeup is only a hint, because the command's
 * own transaction decides what it receives. A spurious wakeup is therefore harmless, and any
 * possibly lost change must cause a wakeup.
 *
 * <p>A batch that writes an awaited key wakes its waiters before the commit, and runs them among
 * its own commands ({@code BatchWaiters} in {@link dev.flotilla.redis.batch}).
 */
@NullMarked
package dev.flotilla.redis.waiting;

import org.jspecify.annotations.NullMarked;
