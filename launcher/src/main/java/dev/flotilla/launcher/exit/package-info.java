/** Exit codes and error reporting for the command line. */
@NullMarked
package dev.flotilla.launcher.exit;

import org.jspecify.annotations.NullMarked;
