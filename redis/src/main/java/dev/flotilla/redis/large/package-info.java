/**
 * The coordinator of large transactions, which use two-phase locking and a two-phase commit in many
 * steps. The package {@code dev.flotilla.kv.intent} describes the protocol. An attempt is confined
 * to the engine loop, and knows nothing of Redis's commands.
 */
@NullMarked
package dev.flotilla.redis.large;

import org.jspecify.annotations.NullMarked;
