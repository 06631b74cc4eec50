package dev.flotilla.balancer.trace;

import dev.flotilla.balancer.load.OperationRecorder;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts traces if an endpoint is set. Until then, no class of OpenTelemetry is loaded. */
public final class BalancerTraces {
  private static final Logger log = LoggerFactory.getLogger(BalancerTraces.class);

  private BalancerTraces() {}

  /**
   * Wrong settings are logged, and the balancer serves without traces.
   *
   * @param groupNames gives a group's name for its id
   * @return sends the last spans, and ends
   */
  public static Runnable start(
      OperationRecorder recorder, String version, IntFunction<String> groupNames) {
    if (!isWanted(BalancerTraces::setting)) {
      return () -> {};
    }
    try {
      OtlpSpans spans = new OtlpSpans(version, groupNames);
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

  /**
   * @param settings gives the value for the name of a system property; empty = none
   */
  static boolean isWanted(UnaryOperator<String> settings) {
    boolean hasEndpoint =
        !settings.apply("otel.exporter.otlp.endpoint").isEmpty()
            || !settings.apply("otel.exporter.otlp.traces.endpoint").isEmpty();
    return hasEndpoint
        && !settings.apply("otel.sdk.disabled").equalsIgnoreCase("true")
        && !settings.apply("otel.traces.exporter").equals("none");
  }

  /** As the SDK finds it. */
  private static String setting(String property) {
    String variable = System.getenv(property.toUpperCase(Locale.ROOT).replace('.', '_'));
    return System.getProperty(property, variable == null ? "" : variable).strip();
  }
}
