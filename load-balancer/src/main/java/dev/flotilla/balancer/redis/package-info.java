/**
 * The port for Redis's clients: its connections with their limits, who they are, and the commands
 * that concern a connection or this server. The module {@code redis} runs all other commands.
 *
 * <p>Only its own {@code ConnectionLoop} touches a connection. Commands go from {@code
 * CommandReader} through {@code CommandIntake} into the session's queue, and replies leave through
 * {@code ReplyWriter}. The package {@code redis.engine} describes the threads.
 *
 * <p>A connection takes commands while the gate has room for them and for its unsent replies, and
 * otherwise stops reading. The size of a reply is not known in advance, so replies may overdraw the
 * gate; {@link dev.flotilla.balancer.redis.SpareMemory} limits that.
 */
@NullMarked
package dev.flotilla.balancer.redis;

import org.jspecify.annotations.NullMarked;
