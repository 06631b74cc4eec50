/** {@code flotilla recover}: the command and its connections. The module backup decides. */
@NullMarked
package dev.flotilla.launcher.recover;

import org.jspecify.annotations.NullMarked;
