/** Backup verification: checks that all stored backups and archived logs can be restored. */
@NullMarked
package dev.flotilla.backup.verify;

import org.jspecify.annotations.NullMarked;
