/**
 * The backup catalog and reader. Lists the backups and archived logs in a target (backup storage
 * location), determines which points in time can be restored, and reads and verifies their data.
 */
@NullMarked
package dev.flotilla.backup.archive;

import org.jspecify.annotations.NullMarked;
