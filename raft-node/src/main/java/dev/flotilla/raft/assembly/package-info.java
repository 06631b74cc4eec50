/** Puts a node together: recovers it, gives its parts their threads, and may serve it over gRPC. */
@NullMarked
package dev.flotilla.raft.assembly;

import org.jspecify.annotations.NullMarked;
