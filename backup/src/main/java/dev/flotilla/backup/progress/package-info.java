/** Tells how far a long step is, in bytes and time left. */
@NullMarked
package dev.flotilla.backup.progress;

import org.jspecify.annotations.NullMarked;
