/** The entry point of the {@code flotilla} command. */
@NullMarked
package dev.flotilla.launcher;

import org.jspecify.annotations.NullMarked;
