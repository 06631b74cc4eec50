/** Distributed tracing of the client's requests, for applications that use OpenTelemetry. */
@NullMarked
package dev.flotilla.client.opentelemetry;

import org.jspecify.annotations.NullMarked;
