/**
 * The protocol state of one connection: its pipeline, its MULTI, its subscriptions and its
 * tracking.
 *
 * <p>A command stays in the connection's {@code CommandQueue} from its arrival to its reply. {@code
 * RedisSession} decides when it starts, and {@code CommandDispatcher} where it runs. All classes
 * are confined to the connection's loop, unless they say otherwise.
 */
@NullMarked
package dev.flotilla.redis.session;

import org.jspecify.annotations.NullMarked;
