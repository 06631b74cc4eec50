/**
 * Offline bulk loading and key extraction. These adapters let the {@code transfer} module, which
 * copies keys between stores, read and write the files of groups that are not running, through the
 * {@code backup} module. They serve restores from RDB files, and {@code flotilla undelete}, which
 * recovers keys from a backup.
 */
@NullMarked
package dev.flotilla.launcher.offline;

import org.jspecify.annotations.NullMarked;
