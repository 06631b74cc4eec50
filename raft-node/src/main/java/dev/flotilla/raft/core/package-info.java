/**
 * The Raft consensus algorithm for one replica of one group, as a deterministic state machine
 * without I/O, like etcd's raft library: {@link dev.flotilla.raft.core.RaftCore#step} takes an
 * {@link dev.flotilla.raft.core.Input} and emits {@link dev.flotilla.raft.core.Effect}s. The
 * implementation includes pre-vote, check-quorum, joint consensus, learners, leadership transfer,
 * ReadIndex and lease reads. It goes beyond the textbook with replica incarnations (see below),
 * chained log checksums, and quiescence, which pauses the heartbeats of idle groups.
 *
 * <p>This package has no threads, clocks, disks, sockets, loggers or unseeded randomness. Time is a
 * parameter, randomness is passed to the constructor, and older log entries are read through {@link
 * dev.flotilla.raft.core.LogReader}. The algorithm never waits for a disk; instead, every outgoing
 * message states whether it may be sent before the writes emitted ahead of it are durable.
 *
 * <h2>Terms in comments</h2>
 *
 * <ul>
 *   <li>"Raft thesis" is Diego Ongaro, "Consensus: Bridging Theory and Practice", 2014.
 *   <li>Hazards H1, H2 and so on are bugs of other Raft implementations, listed in {@code
 *       docs/internals/hazards.md}.
 *   <li>A log's <em>base</em> is the position just before its first entry.
 *   <li>The <em>effective</em> membership is the latest one in the log, committed or not.
 *   <li>An <em>incarnation</em> is the random identity of one replica of a node. A node that loses
 *       its disk returns as a new replica with another incarnation. Once a membership has
 *       <em>registered</em> a node's incarnation, votes and acknowledgements of the node's other
 *       replicas do not count (hazard H50).
 * </ul>
 */
@NullMarked
package dev.flotilla.raft.core;

import org.jspecify.annotations.NullMarked;
