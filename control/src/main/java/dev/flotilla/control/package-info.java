/**
 * The control plane and its ports to the rest of the cluster. Nothing that decides has a thread or
 * a clock of its own, so the simulator runs all of it. Internal: may change at any time.
 */
@NullMarked
package dev.flotilla.control;

import org.jspecify.annotations.NullMarked;
