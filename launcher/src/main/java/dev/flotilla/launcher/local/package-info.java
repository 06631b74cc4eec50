/** Commands that start, stop and observe a cluster or one of its processes on this machine. */
@NullMarked
package dev.flotilla.launcher.local;

import org.jspecify.annotations.NullMarked;
