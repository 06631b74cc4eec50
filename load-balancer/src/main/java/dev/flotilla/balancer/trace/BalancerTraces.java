package dev.flotilla.balancer.trace;

import dev.flotilla.balancer.load.OperationRecorder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts OpenTelemetry tracing if an OTLP endpoint is configured. Otherwise no OpenTelemetry class
 * is loaded.
 */
public final class BalancerTraces {
  private static final Logger log = LoggerFactory.getLogger(BalancerTraces.class);

  private BalancerTraces() {}

  /**
   * Starts tracing if it is configured. Invalid settings are logged, and the balancer then runs
   * without tracing. Returns an action that flushes the remaining spans and stops tracing.
   */
  public static Runnable start(
      OperationRecorder recorder, String version, IntFunction<String> groupNames) {
    ignoredVariables()
        .forEach((variable, reason) ->
            log.warn("event=trace-setting-ignored variable={} why=\"{}\"", variable, reason));
    if (!isEnabled(BalancerTraces::setting)) {
      return () -> {};
    }
    try {
      OtlpSpans spans =
          new OtlpSpans(version, groupNames, !setting("otel.traces.sampler").isEmpty());
      recorder.addListener(spans);
      log.info("event=traces-started");
      return spans::close;
    } catch (RuntimeException e) {
      Throwable cause = e.getCause();
      log.error(
          "event=traces-not-started check the OTEL_ variables: {}{}",
          e.getMessage(),
          cause == null ? "" : ": " + cause.getMessage());
      return () -> {};
    }
  }

  /** Returns whether tracing has an endpoint and is not disabled. An unset setting is empty. */
  static boolean isEnabled(UnaryOperator<String> settings) {
    boolean hasEndpoint =
        !settings.apply("otel.exporter.otlp.endpoint").isEmpty()
            || !settings.apply("otel.exporter.otlp.traces.endpoint").isEmpty();
    return hasEndpoint && !isTurnedOff(settings);
  }

  private static boolean isTurnedOff(UnaryOperator<String> settings) {
    return settings.apply("otel.sdk.disabled").equalsIgnoreCase("true")
        || settings.apply("otel.traces.exporter").equals("none");
  }

  /** The {@code OTEL_} variables that are set but have no effect, each with the reason. */
  public static Map<String, String> ignoredVariables() {
    return ignoredVariables(BalancerTraces::setting);
  }

  static Map<String, String> ignoredVariables(UnaryOperator<String> settings) {
    if (isTurnedOff(settings)) {
      return Map.of();
    }
    Map<String, String> ignored = new TreeMap<>();
    BiConsumer<String, String> ignore =
        (property, reason) -> {
          if (!settings.apply(property).isEmpty()) {
            ignored.put(environmentVariable(property), reason);
          }
        };
    for (String property : List.of("otel.metrics.exporter", "otel.logs.exporter")) {
      if (!settings.apply(property).equals("none")) {
        ignore.accept(property, "the balancer exports only traces");
      }
    }
    if (!settings
        .apply("otel.propagators")
        .replace(" ", "")
        .matches("(baggage,)?tracecontext(,baggage)?")) {
      ignore.accept(
          "otel.propagators", "the balancer always reads W3C Trace Context, and no other format");
    }
    if (!settings.apply("otel.traces.sampler").endsWith("traceidratio")) {
      ignore.accept("otel.traces.sampler.arg", "OTEL_TRACES_SAMPLER names no sampler with a ratio");
    }
    String protocol = settings.apply("otel.exporter.otlp.traces.protocol");
    if ((protocol.isEmpty() ? settings.apply("otel.exporter.otlp.protocol") : protocol)
        .equals("grpc")) {
      for (String file : List.of("certificate", "client.certificate", "client.key")) {
        for (String prefix : List.of("otel.exporter.otlp.", "otel.exporter.otlp.traces.")) {
          ignore.accept(prefix + file, "only the protocol http/protobuf reads it");
        }
      }
    }
    if (!isEnabled(settings)) {
      for (String property : List.of("otel.traces.exporter", "otel.traces.sampler")) {
        ignore.accept(property, "traces need OTEL_EXPORTER_OTLP_ENDPOINT");
      }
    }
    return ignored;
  }

  private static String environmentVariable(String property) {
    return property.toUpperCase(Locale.ROOT).replace('.', '_');
  }

  /** Looks up a setting as the SDK does: the system property first, then the environment. */
  private static String setting(String property) {
    String variable = System.getenv(environmentVariable(property));
    return System.getProperty(property, variable == null ? "" : variable).strip();
  }
}
