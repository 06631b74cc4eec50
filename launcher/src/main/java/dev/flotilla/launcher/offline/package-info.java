/**
 * Offline bulk loading and key extraction: adapters between the {@code transfer} and {@code backup}
 * modules. The sources and destinations of a copy in this package work directly on the files of
 * groups that are not running. A restore from RDB files and {@code flotilla undelete} use them.
 */
@NullMarked
package dev.flotilla.launcher.offline;

import org.jspecify.annotations.NullMarked;
