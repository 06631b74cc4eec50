package dev.flotilla.balancer;

import dev.flotilla.client.routing.GroupAnswer;
import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvAnswer.FailureCode;
import dev.flotilla.client.routing.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.KvRequest.Op;
import dev.flotilla.client.routing.RetryReason;
import dev.flotilla.client.routing.RouterEvents;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Metrics of the router. All meters are registered at the start: a counter that appears with its
 * first event has no rate for it.
 */
public final class RequestMetrics implements RouterEvents {
  private static final Duration[] BUCKETS = {
    Duration.ofNanos(100_000),
    Duration.ofNanos(250_000),
    Duration.ofNanos(500_000),
    Duration.ofMillis(1),
    Duration.ofMillis(2),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(25),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(250),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofMillis(2_500),
    Duration.ofSeconds(5),
  };

  private final Map<Integer, GroupMeters> groups = new HashMap<>();
  private final Map<Op, Timer> durations;

  public RequestMetrics(MeterRegistry registry, Map<Integer, String> groupNames) {
    groupNames.forEach((id, name) -> groups.put(id, new GroupMeters(registry, name)));
    durations =
        each(
            Op.values(),
            op ->
                Timer.builder("flotilla_balancer_request_duration")
                    .description(
                        "From a request's arrival at routing to its answer, retries included.")
                    .tag("op", op.text())
                    .serviceLevelObjectives(BUCKETS)
                    .register(registry));
  }

  private static <E extends Enum<E>, M> Map<E, M> each(E[] values, Function<E, M> meter) {
    Map<E, M> meters = new EnumMap<>(values[0].getDeclaringClass());
    for (E value : values) {
      meters.put(value, meter.apply(value));
    }
    return meters;
  }

  private static final class GroupMeters {
    final Map<Op, Map<OutcomeCode, Counter>> requests;
    final Map<RetryReason, Counter> retries;
    final Map<FailureCode, Counter> failures;
    final Counter cacheHits;
    final Counter cacheMisses;
    final Counter redirects;

    GroupMeters(MeterRegistry registry, String group) {
      BiFunction<String, String, Counter.Builder> counter =
          (name, description) ->
              Counter.builder("flotilla_balancer_" + name)
                  .description(description)
                  .tag("group", group);
      requests =
          each(
              Op.values(),
              op ->
                  each(
                      OutcomeCode.values(),
                      outcome ->
                          counter
                              .apply("requests", "Requests answered.")
                              .tags("op", op.text(), "outcome", outcome.text())
                              .register(registry)));
      retries =
          each(
              RetryReason.values(),
              reason ->
                  counter
                      .apply("retries", "Requests sent again.")
                      .tag("reason", reason.text())
                      .register(registry));
      failures =
          each(
              FailureCode.values(),
              code ->
                  counter
                      .apply(
                          "failures", "Requests without an answer from the group's state machine.")
                      .tag("code", code.name().toLowerCase(Locale.ROOT))
                      .register(registry));
      cacheHits =
          counter
              .apply("leader_cache_hits", "Requests whose group's leader was known.")
              .register(registry);
      cacheMisses =
          counter
              .apply("leader_cache_misses", "Requests that waited for their leader to be found.")
              .register(registry);
      redirects = counter.apply("redirects", "Requests that a node redirected.").register(registry);
    }
  }

  @Override
  public void leaderCacheHit(int group) {
    increment(group, meters -> meters.cacheHits);
  }

  @Override
  public void leaderCacheMiss(int group) {
    increment(group, meters -> meters.cacheMisses);
  }

  @Override
  public void redirected(int group) {
    increment(group, meters -> meters.redirects);
  }

  @Override
  public void retried(int group, RetryReason reason) {
    increment(group, meters -> meters.retries.get(reason));
  }

  @Override
  public void finished(Op op, GroupAnswer answer, long durationNanos) {
    count(op, answer);
    Timer duration = durations.get(op);
    if (duration != null && op != Op.MVCC_WATCH) { // a long poll's duration is not latency
      duration.record(durationNanos, TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void refused(Op op, KvAnswer.Failed answer) {
    count(op, answer);
  }

  private void count(Op op, GroupAnswer answer) {
    increment(
        answer.group(),
        meters -> {
          Map<OutcomeCode, Counter> outcomes = meters.requests.get(op);
          return outcomes == null ? null : outcomes.get(answer.outcome());
        });
    if (answer instanceof KvAnswer.Failed failed && !isPollTimeout(op, failed)) {
      increment(answer.group(), meters -> meters.failures.get(failed.code()));
    }
  }

  /** Whether a long poll timed out without changes, which is not a failure. */
  private static boolean isPollTimeout(Op op, KvAnswer.Failed answer) {
    return op == Op.MVCC_WATCH && answer.code() == FailureCode.TIMEOUT;
  }

  /** Requests to unknown groups are not counted, because they have no group name. */
  private void increment(int group, Function<GroupMeters, @Nullable Counter> which) {
    GroupMeters meters = groups.get(group);
    Counter counter = meters == null ? null : which.apply(meters);
    if (counter != null) {
      counter.increment();
    }
  }
}
