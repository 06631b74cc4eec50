/** {@code flotilla recover}. The module backup decides. */
@NullMarked
package dev.flotilla.launcher.recover;

import org.jspecify.annotations.NullMarked;
