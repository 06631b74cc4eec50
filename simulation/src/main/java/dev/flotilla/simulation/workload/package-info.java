/**
 * Simulated clients: operations, retries and checks of the responses. Kv classes use the sharded
 * store, and Mvcc classes use the MVCC store.
 */
@NullMarked
package dev.flotilla.simulation.workload;

import org.jspecify.annotations.NullMarked;
