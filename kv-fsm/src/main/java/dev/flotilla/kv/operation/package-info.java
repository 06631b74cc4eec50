/**
 * The semantics of single-key operations, with one class for each family of operations. Evaluating
 * a command is a pure function that returns a write and a result, and stores nothing. The state
 * machine therefore decides whether and when the write takes effect.
 *
 * <p>{@link dev.flotilla.common.operation.CommandOperation} holds the operations' metadata. To
 * deduplicate retries, client sessions store each command's fingerprint (a hash) and result, so the
 * encoding of both must never change.
 */
@NullMarked
package dev.flotilla.kv.operation;

import org.jspecify.annotations.NullMarked;
