/** Reads a target: what it holds, which points can be restored, and their verified content. */
@NullMarked
package dev.flotilla.backup.archive;

import org.jspecify.annotations.NullMarked;
