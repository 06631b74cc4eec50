/**
 * Flow control for Raft log replication, which limits the data that a leader has in flight. These
 * classes deal only with bytes, indexes and times, and not with the consensus algorithm.
 */
@NullMarked
package dev.flotilla.raft.core.flow;

import org.jspecify.annotations.NullMarked;
