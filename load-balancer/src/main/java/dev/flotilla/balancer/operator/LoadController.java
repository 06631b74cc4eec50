package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.QueryString;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.load.SlowLogSettings;
import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.InvalidValueException;
import dev.flotilla.control.load.SlowEntries;
import dev.flotilla.control.load.SlowReport;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Serves the report of the busiest keys, commands and users ({@code /api/top}), and the slow log
 * with its settings ({@code /api/slow}).
 */
@RestController
public final class LoadController {
  private static final int DEFAULT_ROWS = 10;
  private static final String SLOWER_THAN = "slowerThan";
  private static final String MAX_ENTRIES = "maxEntries";

  private final AdmissionControl admission;
  private final ClusterLoad load;

  LoadController(AdmissionControl admission, OperatorServices operator) {
    this.admission = admission;
    this.load = operator.load();
  }

  @GetMapping("/api/top")
  TopReport top(WebRequest request) {
    int rows = limit(request, DEFAULT_ROWS, TopReport.MAX_ROWS);
    return KvCalls.await(load.top(request.permit().permissions(), rows));
  }

  @GetMapping("/api/slow")
  SlowReport slow(WebRequest request) {
    return report(request, limit(request, SlowEntries.MAX_ENTRIES, SlowEntries.MAX_ENTRIES));
  }

  @PostMapping("/api/slow")
  SlowReport set(WebRequest request) {
    Changes.requireJson(request);
    Map<String, String> fields =
        JsonBody.strings(request.body(), Set.of(), Set.of(SLOWER_THAN, MAX_ENTRIES));
    if (fields.isEmpty()) {
      throw HttpProblem.badRequest("give " + SLOWER_THAN + ", " + MAX_ENTRIES + " or both");
    }
    Optional<Long> micros =
        Optional.ofNullable(fields.get(SLOWER_THAN)).map(LoadController::micros);
    Optional<Integer> entries =
        Optional.ofNullable(fields.get(MAX_ENTRIES))
            .map(text -> number(MAX_ENTRIES, text, 0, SlowEntries.MAX_ENTRIES));
    return change(
        request,
        "slow set",
        () ->
            load.slowLogSettings()
                .change(settings -> {
                  micros.ifPresent(settings::setSlowerThanMicros);
                  entries.ifPresent(settings::setMaxEntries);
                }));
  }

  @DeleteMapping("/api/slow")
  SlowReport reset(WebRequest request) {
    return change(request, "slow reset", load.slowLogSettings()::reset);
  }

  private SlowReport change(
      WebRequest request, String text, Supplier<CompletableFuture<SlowSettings>> change) {
    var _ = QueryString.parse(request.query(), Set.of());
    Changes.requireWritableAuditLog(admission);
    try {
      SlowSettings updated = Changes.await(change.get());
      admission.audit().logAdminAction(request.caller(), text, SlowLogSettings.describe(updated));
    } catch (HttpProblem problem) {
      admission.audit().logAdminAction(request.caller(), text, problem.detail());
      throw problem;
    }
    return report(request, 0);
  }

  private SlowReport report(WebRequest request, int entries) {
    return KvCalls.await(load.fetchSlowLog(request.permit().permissions(), entries));
  }

  private static long micros(String text) {
    try {
      return text.equals("off")
          ? -1
          : TimeUnit.MICROSECONDS.convert(
              Durations.parse(text, Duration.ZERO, Duration.ofHours(1)));
    } catch (InvalidValueException e) {
      throw HttpProblem.badRequest(SLOWER_THAN + " must be off or a duration: " + e.getMessage());
    }
  }

  private static int limit(WebRequest request, int defaultLimit, int max) {
    return QueryString.parse(request.query(), Set.of("limit"))
        .text("limit")
        .map(text -> number("limit", text, 1, max))
        .orElse(defaultLimit);
  }

  private static int number(String name, String text, int min, int max) {
    int number = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : -1;
    if (number < min || number > max) {
      throw HttpProblem.badRequest(name + " must be a number from " + min + " to " + max);
    }
    return number;
  }
}
