/**
 * Live shard migration with pre-copy: a group's side of a <i>move</i>, which transfers slots to
 * another group. The package {@code dev.flotilla.control.move} describes the protocol. {@code
 * MoveExecutor} applies the steps, {@code Exporter} produces the pages of records to copy, and
 * {@code MoveStates} is the replicated state of the outgoing and the incoming move. Records of all
 * kinds are copied as opaque bytes.
 */
@NullMarked
package dev.flotilla.kv.move;

import org.jspecify.annotations.NullMarked;
