/**
 * Command-line support for backup and restore, shared by all commands that access a target (a
 * backup storage location): option parsing, loading of the encryption key and plugins, a temporary
 * work directory, and reporting of progress and failures.
 */
@NullMarked
package dev.flotilla.launcher.archive;

import org.jspecify.annotations.NullMarked;
