/**
 * The composition root of a Raft node: recovers the node from disk, starts the threads of its
 * components, and optionally serves it over gRPC.
 */
@NullMarked
package dev.flotilla.raft.assembly;

import org.jspecify.annotations.NullMarked;
