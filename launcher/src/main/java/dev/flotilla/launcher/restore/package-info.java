/**
 * Point-in-time restore commands: {@code flotilla restore} for a whole cluster, and {@code flotilla
 * undelete} for selected keys. The {@code backup} module builds the restored state.
 */
@NullMarked
package dev.flotilla.launcher.restore;

import org.jspecify.annotations.NullMarked;
