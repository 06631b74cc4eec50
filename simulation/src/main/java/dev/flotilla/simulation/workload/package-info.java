/**
 * Workload generation for the simulator: clients that send operations, retry them and check the
 * responses. The {@code Kv} classes use the sharded store, and the {@code Mvcc} classes use the
 * etcd-compatible MVCC store.
 */
@NullMarked
package dev.flotilla.simulation.workload;

import org.jspecify.annotations.NullMarked;
