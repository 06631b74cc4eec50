/**
 * Offline log replay. Runs checkpoints and Raft logs through the real state machines, and compares
 * the resulting state hashes with those recorded by the replicas. The package uses no threads or
 * clocks, and works with any disk and storage engine.
 */
@NullMarked
package dev.flotilla.backup.replay;

import org.jspecify.annotations.NullMarked;
