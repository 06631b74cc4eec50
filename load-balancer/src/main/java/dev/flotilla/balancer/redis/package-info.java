/**
 * The Redis port: its connections with their limits and identities, and the commands that concern a
 * connection or this server. The module {@code redis} runs all other commands.
 *
 * <p>Only its own {@code ConnectionLoop} touches a connection. Commands go from {@code
 * CommandReader} through {@code CommandIntake} into the session's queue, and replies leave through
 * {@code ReplyWriter}. The package {@code redis.engine} describes the threads.
 *
 * <p>A connection stops reading when admission control has no room for its commands and unsent
 * replies. The size of a reply is not known in advance, so replies may exceed their reservation;
 * {@link dev.flotilla.balancer.redis.SpareMemory} limits that.
 */
@NullMarked
package dev.flotilla.balancer.redis;

import org.jspecify.annotations.NullMarked;
