/**
 * The client side of online backup and log archiving. Blocking gRPC calls fetch checkpoints, Raft
 * log entries and cuts, and manage the lease for writing to a target. The backup process uses all
 * of these, while balancers use only the checkpoints.
 */
@NullMarked
package dev.flotilla.control.source;

import org.jspecify.annotations.NullMarked;
