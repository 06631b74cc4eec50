/**
 * The replicated key-value state machine: slots, revisions, sessions, expiry. A deterministic
 * function of the log: no clock but the entries' timestamps, no randomness, no threads, no files.
 * {@link dev.flotilla.kv.RecordFormat} defines the stored records.
 *
 * <p>Slots move between groups by the protocol that the package {@code dev.flotilla.control.move}
 * describes. Here {@code MoveExecutor} applies its steps, {@code Exporter} makes its pages, and
 * {@code Transfers} is the replicated state of both directions.
 *
 * <p>A replica stops at a node's own command that it does not know. A client's unknown command is
 * refused, so a client cannot stop a replica. Clients therefore send a new command, such as {@code
 * Batch}, only at the level that brought it: by then no older replica can join.
 */
@NullMarked
package dev.flotilla.kv;

import org.jspecify.annotations.NullMarked;
