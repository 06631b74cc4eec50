/** Checkpoint pinning: a node retains a state machine's checkpoint while a backup reads it. */
@NullMarked
package dev.flotilla.raft.backup;

import org.jspecify.annotations.NullMarked;
