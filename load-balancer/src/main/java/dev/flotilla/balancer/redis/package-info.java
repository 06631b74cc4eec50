/**
 * The port for Redis's clients: its connections with their limits, who they are, and the commands
 * that concern a connection or this server. The module {@code redis} runs all other commands.
 *
 * <p>Each connection stays on one event loop, and takes the engine's lock to hand a command over.
 *
 * <p>A connection takes commands while the gate has room for them and for its unsent replies, and
 * otherwise stops reading. The size of a reply is not known in advance, so replies may overdraw the
 * gate; {@link dev.flotilla.balancer.redis.SpareMemory} limits that.
 */
@NullMarked
package dev.flotilla.balancer.redis;

import org.jspecify.annotations.NullMarked;
