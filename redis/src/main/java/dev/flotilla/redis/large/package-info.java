/**
 * Two-phase locking followed by a two-phase commit: the coordinator of transactions that are too
 * large for one Raft log entry, and are therefore sent in many steps. The package {@code
 * dev.flotilla.kv.intent} describes the protocol. A transaction attempt is confined to the Redis
 * engine's event loop, and is independent of the Redis commands that it carries out.
 */
@NullMarked
package dev.flotilla.redis.large;

import org.jspecify.annotations.NullMarked;
