/** {@code flotilla restore}. The module backup builds the new cluster. */
@NullMarked
package dev.flotilla.launcher.restore;

import org.jspecify.annotations.NullMarked;
