/**
 * What each write does to its key, with one class for each family of operations. Evaluating a
 * command is a pure function: it returns a write and a result, and stores nothing. So the caller
 * decides whether and when the write takes effect.
 *
 * <p>{@link dev.flotilla.proto.operation.CommandOperation} describes the operations. Sessions store
 * their fingerprints and results, so the bytes of both must never change.
 */
@NullMarked
package dev.flotilla.kv.operation;

import org.jspecify.annotations.NullMarked;
