/**
 * Storage of the state machine: an ordered store ({@link dev.flotilla.kv.engine.KvEngine}) with a
 * RocksDB and an in-memory implementation, and a write-back cache for either ({@link
 * dev.flotilla.kv.engine.WriteBackEngine}). One contract test covers all of them. Keys and values
 * are opaque here.
 *
 * <p>Deleted keys leave markers until RocksDB compacts them. Scans have a bound, and jump over
 * markers that they have passed before ({@code SparseRanges}). {@code RocksDbReclaimer} compacts
 * when that gives back enough space.
 */
@NullMarked
package dev.flotilla.kv.engine;

import org.jspecify.annotations.NullMarked;
