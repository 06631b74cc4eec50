/**
 * Backup and point-in-time recovery: full backups, continuous log archiving, restore, and recovery
 * from the loss of a quorum. Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.backup;

import org.jspecify.annotations.NullMarked;
