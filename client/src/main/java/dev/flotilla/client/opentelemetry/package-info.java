/** Traces of the client's requests, for applications that have OpenTelemetry. */
@NullMarked
package dev.flotilla.client.opentelemetry;

import org.jspecify.annotations.NullMarked;
