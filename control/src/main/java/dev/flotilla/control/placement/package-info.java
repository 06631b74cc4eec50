/** Which nodes get the replicas of a group. Pure functions. */
@NullMarked
package dev.flotilla.control.placement;

import org.jspecify.annotations.NullMarked;
