/**
 * The multi-Raft event loop of a node ({@link dev.flotilla.raft.node.NodeLoop}) and the bounded
 * queues that feed it. All groups share one log, and one fsync per loop iteration.
 *
 * <p>The event loop, the applier (which runs the state machines) and the snapshot worker are
 * passive objects whose {@code pass()} method runs one iteration. {@link
 * dev.flotilla.raft.node.NodeRuntime} combines them without threads, for deterministic simulation;
 * {@link dev.flotilla.raft.node.PollingThread} runs one of them on a thread.
 *
 * <p>On two cores, the event loop takes a quarter to a third of a node's CPU time. So with cached
 * keys it should saturate its core when the node uses three or four cores, and sooner if fsyncs are
 * slow. The next bottleneck is the single connection that carries the messages of all groups to a
 * peer. More apply threads help when reads miss the cache, and only if there are enough groups to
 * use them. No machine with many cores was measured.
 */
@NullMarked
package dev.flotilla.raft.node;

import org.jspecify.annotations.NullMarked;
