package dev.flotilla.balancer.trace;

import dev.flotilla.balancer.load.OperationListener;
import dev.flotilla.balancer.load.OperationOutcome;
import dev.flotilla.balancer.load.OperationRecord;
import dev.flotilla.balancer.load.TimeSpent;
import dev.flotilla.client.routing.SpanAttributes;
import dev.flotilla.client.routing.TraceParent;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.AutoConfiguredOpenTelemetrySdk;
import io.opentelemetry.sdk.resources.Resource;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/** Creates a span for each sampled operation, and exports it with the OpenTelemetry SDK. */
final class OtlpSpans implements OperationListener {
  /** The timeout for flushing spans, so that an unresponsive collector cannot block shutdown. */
  private static final long SHUTDOWN_TIMEOUT_MILLIS = 500;

  private static final AttributeKey<String> SERVICE_NAME = AttributeKey.stringKey("service.name");

  private static final TextMapGetter<TraceParent> HEADERS =
      (traceParent, name) -> traceParent == null ? null : traceParent.header(name);

  private final OpenTelemetrySdk sdk;
  private final Tracer tracer;
  private final boolean hasSampler;
  private final IntFunction<String> groupNames;

  /**
   * Configures the SDK, and throws if a setting is invalid. Unless the operator has configured a
   * sampler, an operation is traced only if its client's {@code traceparent} header has the sampled
   * flag, because the SDK's default would trace all of them.
   */
  OtlpSpans(String version, IntFunction<String> groupNames, boolean hasSampler) {
    this.hasSampler = hasSampler;
    this.groupNames = groupNames;
    this.sdk =
        AutoConfiguredOpenTelemetrySdk.builder()
            .disableShutdownHook()
            // Uses the specification's default protocol. The Java SDK would default to gRPC.
            .addPropertiesSupplier(() -> Map.of("otel.exporter.otlp.protocol", "http/protobuf"))
            // Export only traces, even if OTEL_ variables that are meant for other applications
            // enable metrics or logs.
            .addPropertiesCustomizer(_ ->
                Map.of(
                    "otel.metrics.exporter",
                    "none",
                    "otel.logs.exporter",
                    "none",
                    "otel.propagators",
                    "tracecontext"))
            .addResourceCustomizer((resource, _) -> withServiceAttributes(resource, version))
            .build()
            .getOpenTelemetrySdk();
    this.tracer = sdk.getTracer("dev.flotilla.balancer", version);
  }

  private static Resource withServiceAttributes(Resource resource, String version) {
    String given = resource.getAttribute(SERVICE_NAME);
    boolean isNamed = given != null && !given.startsWith("unknown_service");
    return (isNamed ? resource.toBuilder() : resource.toBuilder().put(SERVICE_NAME, "flotilla"))
        .put("service.version", version)
        .build();
  }

  @Override
  public void onOperationEnd(OperationRecord operation) {
    TraceParent traceParent = operation.context() instanceof TraceParent headers ? headers : null;
    if (traceParent == null && !hasSampler) {
      return;
    }
    Context parent =
        W3CTraceContextPropagator.getInstance().extract(Context.root(), traceParent, HEADERS);
    if (!hasSampler && !Span.fromContext(parent).getSpanContext().isSampled()) {
      return;
    }
    Instant end = Instant.now().minusNanos(System.nanoTime() - operation.endNanos());
    Span span =
        tracer
            .spanBuilder(operation.command())
            .setParent(parent)
            .setSpanKind(SpanKind.SERVER)
            .setStartTimestamp(end.minusNanos(operation.nanos()))
            .startSpan();
    if (span.isRecording()) {
      setAttributes(operation, span);
    }
    span.end(end);
  }

  private void setAttributes(OperationRecord operation, Span span) {
    TimeSpent time = operation.timeSpent();
    SpanAttributes.of(operation.command(), time.nanos(), time.restarts())
        .forEach((name, value) -> {
          switch (value) {
            case Long number -> span.setAttribute(name, number.longValue());
            case Double number -> span.setAttribute(name, number.doubleValue());
            default -> span.setAttribute(name, value.toString());
          }
        });
    span.setAttribute("client.address", operation.address())
        .setAttribute("flotilla.protocol", operation.protocol().text())
        .setAttribute("flotilla.keys", operation.keyCount())
        .setAttribute("flotilla.received_bytes", operation.receivedBytes())
        .setAttribute("flotilla.sent_bytes", operation.sentBytes());
    if (time.group() != 0) {
      span.setAttribute("flotilla.waited_for", groupNames.apply(time.group()));
    }
    if (!operation.error().isEmpty()) {
      span.setAttribute("error.type", operation.error());
    }
    if (operation.outcome() == OperationOutcome.FAILED) {
      span.setStatus(StatusCode.ERROR);
    }
  }

  void close() {
    var _ = sdk.shutdown().join(SHUTDOWN_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }
}
