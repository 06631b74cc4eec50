package dev.flotilla.client;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.SpanAttributes;
import dev.flotilla.client.routing.TraceParent;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Traces one request. This class implements {@link RetryPolicy} only to be notified of the
 * request's waits and retries, which become attributes of the span.
 */
final class TracedCall implements RetryPolicy {
  /** Traces nothing. */
  static final RequestTracer NONE =
      new RequestTracer() {
        @Override
        public Optional<OpenSpan> begin(String operation) {
          return Optional.empty();
        }

        @Override
        public RequestTracer inCurrentTrace() {
          return this;
        }
      };

  private final RequestTracer.OpenSpan span;
  private final String operation;
  private final PhaseTimer timer;

  /** Whether the request went through a balancer, whose span then has the latency breakdown. */
  private volatile boolean forwarded;

  private TracedCall(RequestTracer.OpenSpan span, String operation, boolean writes) {
    this.span = span;
    this.operation = operation;
    this.timer =
        new PhaseTimer(writes ? LatencyPhase.COMMITTING : LatencyPhase.READING, System.nanoTime());
  }

  /** Starts a span, or returns null if the request is not traced. */
  static @Nullable TracedCall begin(RequestTracer tracer, String operation, boolean writes) {
    RequestTracer.OpenSpan span = tracer.begin(operation).orElse(null);
    return span == null ? null : new TracedCall(span, operation, writes);
  }

  /** Returns options that report to {@code call}, or the given options if {@code call} is null. */
  static CallOptions options(@Nullable TracedCall call, CallOptions untraced) {
    return call == null
        ? untraced
        : new CallOptions(untraced.timeoutNanos(), untraced.identity(), call);
  }

  /** Ends the span when all responses have arrived. */
  void endAfter(List<? extends CompletableFuture<? extends GroupAnswer>> answers) {
    var unused =
        CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
            .whenComplete((done, failure) ->
                end(answers.size(), failure == null ? firstError(answers) : FailureCode.INTERNAL));
  }

  private static @Nullable FailureCode firstError(
      List<? extends CompletableFuture<? extends GroupAnswer>> answers) {
    for (CompletableFuture<? extends GroupAnswer> each : answers) {
      GroupAnswer answer = each.join();
      if ((answer instanceof KvAnswer.OpFailed op ? op.cause() : answer)
          instanceof KvAnswer.Failed failed) {
        return failed.code();
      }
    }
    return null;
  }

  private void end(int requests, @Nullable FailureCode error) {
    long[] nanos = timer.nanosUntil(System.nanoTime());
    Map<LatencyPhase, Long> phaseNanos = new EnumMap<>(LatencyPhase.class);
    for (LatencyPhase phase : LatencyPhase.values()) {
      if (!forwarded && nanos[phase.ordinal()] > 0) {
        phaseNanos.put(phase, nanos[phase.ordinal()]);
      }
    }
    Map<String, Object> attributes = SpanAttributes.of(operation, phaseNanos, timer.retries());
    if (requests > 1) {
      attributes.put("db.operation.batch.size", (long) requests);
    }
    if (error != null) {
      attributes.put("error.type", error.name());
    }
    span.end(attributes, error != null);
  }

  @Override
  public void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
    timer.onWait(phase, group, fromNanos, toNanos);
  }

  @Override
  public void onRetry() {
    timer.onRetry();
  }

  /** Returns the span's W3C trace context. Called only when the request is sent to a balancer. */
  @Override
  public @Nullable TraceParent traceParent() {
    forwarded = true;
    Map<String, String> headers = span.headers();
    return TraceParent.of(
        headers.get(TraceParent.PARENT_HEADER), headers.get(TraceParent.STATE_HEADER));
  }
}
