/**
 * Command-line support shared by all commands that access a backup target: options, the encryption
 * key and plugins, a temporary work directory, and reports of progress and failures.
 */
@NullMarked
package dev.flotilla.launcher.archive;

import org.jspecify.annotations.NullMarked;
