/**
 * Distributed tracing with OpenTelemetry. Each protocol attaches the caller's {@link
 * dev.flotilla.client.routing.TraceParent}, unparsed, to the permit that the request holds from
 * admission control. Unlike in usual instrumentation, the span is created only when the operation
 * ends, from its recorded timings and outcome. A background thread exports the spans, so a request
 * never waits for the collector, and spans are dropped if the export queue is full.
 */
@NullMarked
package dev.flotilla.balancer.trace;

import org.jspecify.annotations.NullMarked;
