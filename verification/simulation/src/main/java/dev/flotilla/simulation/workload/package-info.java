/**
 * Workload generation for the simulator: clients that send operations, retry them and check the
 * responses. The {@code Kv} classes use the store whose keys are spread over groups by slot, and
 * the {@code Mvcc} classes use the etcd-compatible MVCC store, which one group holds entirely.
 */
@NullMarked
package dev.flotilla.simulation.workload;

import org.jspecify.annotations.NullMarked;
