/** Backups, the log archive, restore and recovery. Internal: may change at any time. */
@NullMarked
package dev.flotilla.backup;

import org.jspecify.annotations.NullMarked;
