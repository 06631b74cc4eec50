/** Checkpoints that a node keeps while a backup reads them. */
@NullMarked
package dev.flotilla.raft.backup;

import org.jspecify.annotations.NullMarked;
