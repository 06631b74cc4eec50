/**
 * Traces. A protocol attaches the caller's {@link dev.flotilla.client.routing.TraceParent} to its
 * permit, unread. When an operation ends, its record becomes a span, which another thread sends. So
 * a request never waits for a receiver, and spans that find no room in the queue are dropped.
 */
@NullMarked
package dev.flotilla.balancer.trace;

import org.jspecify.annotations.NullMarked;
