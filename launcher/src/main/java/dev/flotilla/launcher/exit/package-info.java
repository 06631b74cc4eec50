/** How a command ends: its exit codes and its errors. */
@NullMarked
package dev.flotilla.launcher.exit;

import org.jspecify.annotations.NullMarked;
