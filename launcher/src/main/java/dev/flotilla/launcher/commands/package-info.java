/** Parses and dispatches the {@code flotilla} command and its subcommands with picocli. */
@NullMarked
package dev.flotilla.launcher.commands;

import org.jspecify.annotations.NullMarked;
