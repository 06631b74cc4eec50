/**
 * The consensus algorithm for one replica of one group, as a function: {@link
 * dev.flotilla.raft.core.RaftCore#step} takes an {@link dev.flotilla.raft.core.Input} and emits
 * {@link dev.flotilla.raft.core.Effect}s.
 *
 * <p>This package has no threads, clocks, disks, sockets, loggers or unseeded randomness. Time is a
 * parameter, randomness comes through the constructor, older log entries come through {@link
 * dev.flotilla.raft.core.LogReader}. Durability is data: every message says whether it may be sent
 * before the writes emitted ahead of it are on disk.
 *
 * <h2>Terms in comments</h2>
 *
 * <ul>
 *   <li>"Thesis" is Diego Ongaro, "Consensus: Bridging Theory and Practice", 2014.
 *   <li>H1, H2 and so on are the hazards listed in {@code docs/internals/hazards.md}.
 *   <li>The <em>effective</em> membership is the latest one in the log, committed or not.
 *   <li>An <em>incarnation</em> is the random identity of one replica of a node. A node that loses
 *       its disk returns as a new replica with another incarnation. Once a membership has
 *       <em>registered</em> a node's incarnation, votes and acknowledgements of the node's other
 *       replicas do not count (H50).
 * </ul>
 */
@NullMarked
package dev.flotilla.raft.core;

import org.jspecify.annotations.NullMarked;
