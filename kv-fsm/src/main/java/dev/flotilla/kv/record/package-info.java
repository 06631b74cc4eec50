/**
 * The records of slots. {@link dev.flotilla.kv.record.RecordFormat} defines their bytes, and {@link
 * dev.flotilla.kv.record.RecordKind} says for each kind how it is counted, indexed and expired.
 * Commands, moves, restores and the audit ask the kind, and never test which one it is.
 */
@NullMarked
package dev.flotilla.kv.record;

import org.jspecify.annotations.NullMarked;
