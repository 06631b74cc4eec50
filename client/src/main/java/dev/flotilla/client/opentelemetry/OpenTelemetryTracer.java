package dev.flotilla.client.opentelemetry;

import dev.flotilla.client.RequestTracer;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Creates an OpenTelemetry span for each request that is made within a trace. Other requests, such
 * as lease renewals, do not start a trace.
 *
 * {@snippet :
 * FlotillaClient client =
 *     FlotillaClient.builder("127.0.0.1:7001").tracer(OpenTelemetryTracer.of(openTelemetry)).connect();
 * }
 */
public final class OpenTelemetryTracer implements RequestTracer {
  static {
    // The library may be on the class path while the client is on the module path.
    OpenTelemetryTracer.class
        .getModule()
        .addReads(OpenTelemetryTracer.class.getClassLoader().getUnnamedModule());
  }

  private final Tracer tracer;

  /** The parent context, or null to use the calling thread's. */
  private final @Nullable Context parent;

  private OpenTelemetryTracer(Tracer tracer, @Nullable Context parent) {
    this.tracer = tracer;
    this.parent = parent;
  }

  /** Creates a tracer. With OpenTelemetry's Java agent, pass {@code GlobalOpenTelemetry.get()}. */
  public static RequestTracer of(OpenTelemetry openTelemetry) {
    return new OpenTelemetryTracer(openTelemetry.getTracer("dev.flotilla.client"), null);
  }

  @Override
  public Optional<OpenSpan> begin(String operation) {
    Context context = context();
    if (!Span.fromContext(context).getSpanContext().isSampled()) {
      return Optional.empty();
    }
    return Optional.of(
        new StartedSpan(
            tracer
                .spanBuilder(operation)
                .setParent(context)
                .setSpanKind(SpanKind.CLIENT)
                .startSpan()));
  }

  @Override
  public RequestTracer inCurrentTrace() {
    return new OpenTelemetryTracer(tracer, context());
  }

  private Context context() {
    return parent == null ? Context.current() : parent;
  }

  private record StartedSpan(Span span) implements OpenSpan {
    @Override
    public Map<String, String> headers() {
      Map<String, String> headers = new HashMap<>();
      W3CTraceContextPropagator.getInstance()
          .inject(
              Context.root().with(span),
              headers,
              (unused, name, value) -> headers.put(name, value));
      return headers;
    }

    @Override
    public void end(Map<String, Object> attributes, boolean failed) {
      attributes.forEach((name, value) -> {
        switch (value) {
          case Long number -> span.setAttribute(name, number.longValue());
          case Double number -> span.setAttribute(name, number.doubleValue());
          default -> span.setAttribute(name, value.toString());
        }
      });
      if (failed) {
        span.setStatus(StatusCode.ERROR);
      }
      span.end();
    }
  }
}
