/**
 * A group's side of moving slots, by the protocol that the package {@code
 * dev.flotilla.control.move} describes. {@code MoveExecutor} applies its steps, {@code Exporter}
 * makes its pages, and {@code Transfers} is the replicated state of both directions. Records move
 * as bytes, whatever their kind.
 */
@NullMarked
package dev.flotilla.kv.move;

import org.jspecify.annotations.NullMarked;
