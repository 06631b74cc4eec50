/**
 * Flow control for Raft log replication: tracks and limits the data that a leader has in flight.
 * These classes deal only with bytes, indexes and times, and do not depend on the consensus
 * algorithm.
 */
@NullMarked
package dev.flotilla.raft.core.flow;

import org.jspecify.annotations.NullMarked;
