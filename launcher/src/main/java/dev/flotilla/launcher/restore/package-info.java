/** {@code flotilla restore}, and the same for the cluster of {@code flotilla up}. */
@NullMarked
package dev.flotilla.launcher.restore;

import org.jspecify.annotations.NullMarked;
