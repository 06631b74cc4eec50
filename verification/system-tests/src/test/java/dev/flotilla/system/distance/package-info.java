/** A cluster of processes in three sites that are far apart. */
@NullMarked
package dev.flotilla.system.distance;

import org.jspecify.annotations.NullMarked;
