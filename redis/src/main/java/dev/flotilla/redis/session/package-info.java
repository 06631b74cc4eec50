/**
 * Per-connection session state of the Redis protocol: pipelining, MULTI and WATCH, subscriptions,
 * and CLIENT TRACKING.
 *
 * <p>A command stays in the connection's {@code CommandQueue} from its arrival until its reply is
 * sent. {@code RedisSession} decides when it starts, and {@code CommandDispatcher} decides where it
 * runs. All classes are confined to the connection's event loop, unless documented otherwise.
 */
@NullMarked
package dev.flotilla.redis.session;

import org.jspecify.annotations.NullMarked;
