/**
 * The commands of one connection: their order, its MULTI, and its waits. A session turns commands
 * into jobs for {@code redis.lane}, and sends their replies in order.
 */
@NullMarked
package dev.flotilla.redis.session;

import org.jspecify.annotations.NullMarked;
