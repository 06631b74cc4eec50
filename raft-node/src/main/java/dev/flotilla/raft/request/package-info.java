/**
 * Request tracking and backpressure: the state of a client's request inside a node, from arrival to
 * reply. Every request gets exactly one reply (hazard H31 in docs/internals/hazards.md).
 */
@NullMarked
package dev.flotilla.raft.request;

import org.jspecify.annotations.NullMarked;
