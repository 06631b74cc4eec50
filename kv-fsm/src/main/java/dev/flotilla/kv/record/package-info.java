/**
 * The storage layout of a key-value group: the records of each slot and their secondary indexes.
 * {@link dev.flotilla.kv.record.RecordFormat} defines the encoding, and {@link
 * dev.flotilla.kv.record.RecordKind} defines how each kind of record is counted, indexed and
 * expired. Commands, slot migrations, restores and the consistency audit delegate to the kind
 * instead of branching on it.
 *
 * <p>A key is either a string or a Redis collection, such as a hash, whose value is opaque to a
 * node. A collection may have numbered <i>parts</i> (sub-records, such as the pages of its B+tree),
 * which only transactions read and edit. Each edit also writes a new value for the key, so the
 * revision of the key's last change and the key's lock cover all parts. The parts are stored in the
 * key's slot, so slot migrations and backups include them.
 */
@NullMarked
package dev.flotilla.kv.record;

import org.jspecify.annotations.NullMarked;
