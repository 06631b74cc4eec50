/**
 * Blocked commands, and the watches that wake them.
 *
 * <p>A blocking command that finds nothing waits in a line for each of its keys, where it costs
 * nothing. It runs again when such a key is written: at once if this balancer wrote it, and
 * otherwise when a watch reports it. Waking is only a hint. What a command takes is decided by its
 * own transaction, so a needless run does no harm, and a lost change must lead to one.
 */
@NullMarked
package dev.flotilla.redis.waiting;

import org.jspecify.annotations.NullMarked;
