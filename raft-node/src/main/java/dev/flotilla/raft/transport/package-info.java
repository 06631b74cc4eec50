/**
 * The RPC layer of a node: gRPC streams between nodes, and the client and admin services. The gRPC
 * callbacks only enqueue work for the node's threads.
 */
@NullMarked
package dev.flotilla.raft.transport;

import org.jspecify.annotations.NullMarked;
