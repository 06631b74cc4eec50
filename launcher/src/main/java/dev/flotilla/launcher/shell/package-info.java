/**
 * A read-eval-print loop (REPL): {@code flotilla shell} runs many commands in one JVM,
 * interactively or from a pipe. Only {@code Prompt} and {@code ShellCompleter} use JLine, so no
 * other command loads that library.
 */
@NullMarked
package dev.flotilla.launcher.shell;

import org.jspecify.annotations.NullMarked;
