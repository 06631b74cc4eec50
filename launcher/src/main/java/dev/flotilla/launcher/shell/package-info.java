/**
 * {@code flotilla shell}: many commands in one JVM, typed or from a pipe. Only {@code Prompt} and
 * {@code ShellCompleter} use JLine, so no other command loads it.
 */
@NullMarked
package dev.flotilla.launcher.shell;

import org.jspecify.annotations.NullMarked;
