/** Explicit-state models, which check a protocol's design in every state of a small cluster. */
@NullMarked
package dev.flotilla.simulation.protocol;

import org.jspecify.annotations.NullMarked;
