/**
 * The replicated key-value state machine: slots, revisions, sessions, expiry. A deterministic
 * function of the log: no clock but the entries' timestamps, no randomness, no threads, no files.
 *
 * <p>This package checks commands, keeps them exactly-once, stores their writes and answers
 * queries. Below it, {@link dev.flotilla.kv.operation} says what each write does, {@link
 * dev.flotilla.kv.record} how records are stored, {@link dev.flotilla.kv.txn} what the steps of
 * transactions do, and {@link dev.flotilla.kv.move} how slots move.
 *
 * <p>A replica stops at a node's own command that it does not know. A client's unknown command is
 * refused, so a client cannot stop a replica. Clients therefore send a new command, such as {@code
 * Batch}, only at the level that brought it: by then no older replica can join.
 */
@NullMarked
package dev.flotilla.kv;

import org.jspecify.annotations.NullMarked;
