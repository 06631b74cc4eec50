/**
 * A RESP server on Netty: the Redis port's connections, their limits and authentication, and the
 * commands that concern a connection or this server. The {@code redis} module executes all other
 * commands.
 *
 * <p>Each connection is confined to its {@code ConnectionLoop}. Commands go from {@code
 * CommandReader} through {@code CommandIntake} into the connection's command queue, and replies are
 * sent by {@code ReplyWriter}. The package {@code redis.engine} describes the threading model.
 *
 * <p>For backpressure, a connection stops reading when admission control has no capacity for its
 * commands and unsent replies. {@link dev.flotilla.redis.memory.ConnectionMemory} has the details.
 */
@NullMarked
package dev.flotilla.balancer.redis;

import org.jspecify.annotations.NullMarked;
