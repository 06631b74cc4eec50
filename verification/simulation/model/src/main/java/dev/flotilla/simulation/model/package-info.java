/**
 * Model-based testing of the etcd-compatible MVCC store: a reference model and a generator of
 * random commands. The simulator and the store's tests compare the real store with the model.
 */
@NullMarked
package dev.flotilla.simulation.model;

import org.jspecify.annotations.NullMarked;
