/** Checks that everything in a target can be restored. */
@NullMarked
package dev.flotilla.backup.verify;

import org.jspecify.annotations.NullMarked;
