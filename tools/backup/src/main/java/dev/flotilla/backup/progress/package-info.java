/** Progress reporting for long backup and restore steps: bytes processed and time remaining. */
@NullMarked
package dev.flotilla.backup.progress;

import org.jspecify.annotations.NullMarked;
