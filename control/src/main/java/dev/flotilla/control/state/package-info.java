/**
 * Cluster metadata with optimistic concurrency control: immutable snapshots of the state that the
 * metadata group stores, and compare-and-set transactions that change it.
 */
@NullMarked
package dev.flotilla.control.state;

import org.jspecify.annotations.NullMarked;
