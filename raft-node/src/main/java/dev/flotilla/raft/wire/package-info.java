/**
 * Serialization of Raft messages: converts them to and from protobuf, and validates everything that
 * arrives. This package does not depend on gRPC streams, so any transport can use it.
 */
@NullMarked
package dev.flotilla.raft.wire;

import org.jspecify.annotations.NullMarked;
