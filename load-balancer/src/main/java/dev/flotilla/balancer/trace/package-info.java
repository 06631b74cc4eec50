/**
 * Distributed tracing with OpenTelemetry. Admission control gives each request a permit, to which
 * each protocol attaches the unparsed {@link dev.flotilla.client.routing.TraceParent} that the
 * client has sent. Unlike in usual instrumentation, the span is created only when the operation
 * ends, from its recorded timings and outcome. A background thread exports the spans, so a request
 * never waits for the collector, and spans are dropped if the export queue is full.
 */
@NullMarked
package dev.flotilla.balancer.trace;

import org.jspecify.annotations.NullMarked;
