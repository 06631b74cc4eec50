/**
 * The Redis command table, and what all commands share: flags, key positions, argument parsing and
 * error messages.
 */
@NullMarked
package dev.flotilla.redis.command;

import org.jspecify.annotations.NullMarked;
