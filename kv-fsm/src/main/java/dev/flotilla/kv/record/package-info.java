/**
 * The records of slots. {@link dev.flotilla.kv.record.RecordFormat} defines their bytes, and {@link
 * dev.flotilla.kv.record.RecordKind} says for each kind how it is counted, indexed and expired.
 * Commands, moves, restores and the audit ask the kind, and never test which one it is.
 *
 * <p>A key is a string or has a <i>type</i>, such as a hash, whose value a node does not interpret.
 * A typed key may have numbered <i>parts</i>, which only transactions read and edit. Each edit
 * comes with a new value of the key, so the key's change revision and its lock cover all parts. The
 * parts lie in the key's slot, so moves and backups carry them.
 */
@NullMarked
package dev.flotilla.kv.record;

import org.jspecify.annotations.NullMarked;
