/**
 * Checkpoint pinning for online backups: a node retains a checkpoint of a state machine while a
 * backup reads it.
 */
@NullMarked
package dev.flotilla.raft.backup;

import org.jspecify.annotations.NullMarked;
