/**
 * Request multiplexing over gRPC: one stream from the client to each node, and hashed timing wheels
 * for request deadlines and delayed tasks. This package does not depend on keys, slots or their
 * owners.
 *
 * <p>Internal: may change at any time. Public only for the balancer, the command line and the
 * simulator.
 */
@NullMarked
package dev.flotilla.client.connection;

import org.jspecify.annotations.NullMarked;
