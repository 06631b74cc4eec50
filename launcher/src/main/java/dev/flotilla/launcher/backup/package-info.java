/** Backup and continuous log archiving commands: {@code flotilla backup} and its subcommands. */
@NullMarked
package dev.flotilla.launcher.backup;

import org.jspecify.annotations.NullMarked;
