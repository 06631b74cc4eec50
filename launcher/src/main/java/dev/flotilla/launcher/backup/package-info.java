/** The command {@code backup}, and the options of every command that names a backup target. */
@NullMarked
package dev.flotilla.launcher.backup;

import org.jspecify.annotations.NullMarked;
