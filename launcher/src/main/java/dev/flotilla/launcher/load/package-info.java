/** The commands that show what callers ask of the cluster. */
@NullMarked
package dev.flotilla.launcher.load;

import org.jspecify.annotations.NullMarked;
