/** The table of commands, and what all commands share: their flags, keys, arguments and errors. */
@NullMarked
package dev.flotilla.redis.command;

import org.jspecify.annotations.NullMarked;
