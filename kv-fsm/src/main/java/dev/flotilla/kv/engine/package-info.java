/**
 * The storage engine of the state machines: an ordered key-value store ({@link
 * dev.flotilla.kv.engine.KvEngine}) with a RocksDB and an in-memory implementation, and a
 * write-back cache for either ({@link dev.flotilla.kv.engine.WriteBackEngine}). One contract test
 * covers all of them. Keys and values are opaque to this package.
 *
 * <p>Deleted keys leave tombstones until RocksDB compacts them. Scans therefore have an upper
 * bound, and skip runs of tombstones that earlier scans have passed ({@code SparseRanges}). {@code
 * RocksDbReclaimer} triggers a compaction when that would reclaim enough space.
 */
@NullMarked
package dev.flotilla.kv.engine;

import org.jspecify.annotations.NullMarked;
