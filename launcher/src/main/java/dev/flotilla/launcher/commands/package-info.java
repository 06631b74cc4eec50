/**
 * Command-line parsing and dispatch with picocli: the {@code flotilla} command and its tree of
 * subcommands.
 */
@NullMarked
package dev.flotilla.launcher.commands;

import org.jspecify.annotations.NullMarked;
