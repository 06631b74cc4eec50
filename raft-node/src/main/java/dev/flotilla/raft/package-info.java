/**
 * A multi-group implementation of the Raft consensus algorithm, for any {@link
 * dev.flotilla.raft.fsm.StateMachine}. {@code assembly.RaftNode} starts a node.
 *
 * <p>This package depends on none of the packages that implement a node. Those build on this
 * package, and on each other in this order: {@code request} (a client request and its single
 * reply), {@code apply} (threads for state machines and snapshots), {@code replica} (one group's
 * replica), {@code node} (the event loop that drives all replicas), {@code recovery}, {@code
 * assembly} (the threads).
 */
@NullMarked
package dev.flotilla.raft;

import org.jspecify.annotations.NullMarked;
