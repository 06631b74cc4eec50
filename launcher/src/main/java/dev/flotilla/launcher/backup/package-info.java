/** {@code flotilla backup}. */
@NullMarked
package dev.flotilla.launcher.backup;

import org.jspecify.annotations.NullMarked;
