/**
 * The protocol state of one connection: its pipeline, its MULTI, its subscriptions and its
 * tracking.
 *
 * <p>A command stays in the connection's {@code CommandQueue} from its arrival to its reply. {@code
 * RedisSession} decides when it starts, and {@code CommandDispatcher} where it runs. All classes
 * are confined to the connection's loop, except for {@code BlockingJob} and {@code PushChannel},
 * which act for the connection on the engine loop.
 */
@NullMarked
package dev.flotilla.redis.session;

import org.jspecify.annotations.NullMarked;
