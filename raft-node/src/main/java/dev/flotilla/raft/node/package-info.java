/**
 * A node: {@link dev.flotilla.raft.node.NodeLoop} (one log, one fsync per pass, for all groups) and
 * the bounded queues in front of it.
 *
 * <p>Loop, applier and snapshot worker are objects with a {@code pass()}. {@link
 * dev.flotilla.raft.node.NodeRuntime} combines them without threads, for the simulator; {@link
 * dev.flotilla.raft.node.AgentRunner} runs one of them on a thread.
 *
 * <p>On two cores the loop takes a quarter to a third of a node's time. So with cached keys it
 * should fill its core when the node uses three or four, and sooner if it waits long for its syncs.
 * The next limit is the one connection that carries the messages of all groups to a peer. Threads
 * for state machines help when reads miss the cache, and only if there are groups enough to use
 * them. No machine with many cores was measured.
 */
@NullMarked
package dev.flotilla.raft.node;

import org.jspecify.annotations.NullMarked;
