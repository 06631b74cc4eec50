/** Redis's commands on the sharded keys. No class here has a thread, a clock or a socket. */
@NullMarked
package dev.flotilla.redis;

import org.jspecify.annotations.NullMarked;
