package dev.flotilla.balancer;

import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.call.TxnPath;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.RetryReason;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * Records the router's events as Micrometer metrics. All meters of a group are registered as soon
 * as it is known, because Prometheus computes no rate for the first event of a lazy counter.
 */
public final class RequestMetrics implements RouterEvents {
  private static final Duration[] BUCKETS =
      DoubleStream.of(0.1, 0.25, 0.5, 1, 2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000)
          .mapToObj(millis -> Duration.ofNanos(Math.round(millis * 1e6)))
          .toArray(Duration[]::new);

  private final Map<Integer, GroupMeters> groups = new ConcurrentHashMap<>();
  private final MeterRegistry registry;
  private final Map<Op, Timer> durations;

  /** The transaction counts by execution path and by outcome. */
  private final Map<TxnPath, Map<OutcomeCode, Counter>> transactions;

  private final Counter transactionAttempts;
  private final Counter queuedTransactionAttempts;

  public RequestMetrics(MeterRegistry registry, Map<Integer, String> groupNames) {
    this.registry = registry;
    updateGroups(groupNames);
    durations =
        meterPerOp(op ->
            Timer.builder("flotilla_balancer_request_duration")
                .description(
                    "Time from a request's arrival at the router to its response, including retries.")
                .tag("op", op.text())
                .serviceLevelObjectives(BUCKETS)
                .register(registry));
    transactions =
        meterPerValue(
            TxnPath.values(),
            path ->
                meterPerValue(
                    OutcomeCode.values(), outcome -> transactions(registry, path, outcome)));
    transactionAttempts =
        Counter.builder("flotilla_balancer_transaction_attempts")
            .description("Transaction attempts to lock and commit; a conflict causes a retry.")
            .register(registry);
    queuedTransactionAttempts =
        Counter.builder("flotilla_balancer_transaction_waits")
            .description("Attempts that waited for keys of this balancer's other transactions.")
            .register(registry);
  }

  private static Counter transactions(MeterRegistry registry, TxnPath path, OutcomeCode outcome) {
    return Counter.builder("flotilla_balancer_transactions")
        .description("Transactions completed, by execution path.")
        .tags("path", path.text(), "outcome", outcome.text())
        .register(registry);
  }

  /** Registers the meters of new groups, and removes the meters of groups that no longer exist. */
  public synchronized void updateGroups(Map<Integer, String> groupNames) {
    // Remove first, because a new group may reuse the name of a removed group.
    for (int id : List.copyOf(groups.keySet())) {
      GroupMeters removed = groupNames.containsKey(id) ? null : groups.remove(id);
      if (removed != null) {
        removed.all.forEach(registry::remove);
      }
    }
    groupNames.forEach(
        (id, name) -> groups.computeIfAbsent(id, _ -> new GroupMeters(registry, name)));
  }

  private static <E extends Enum<E>, M> Map<E, M> meterPerValue(E[] values, Function<E, M> meter) {
    Map<E, M> meters = new EnumMap<>(values[0].getDeclaringClass());
    for (E value : values) {
      meters.put(value, meter.apply(value));
    }
    return meters;
  }

  private static <M> Map<Op, M> meterPerOp(Function<Op, M> meter) {
    return Op.withMetrics().stream().collect(Collectors.toMap(op -> op, meter));
  }

  private static final class GroupMeters {
    final Map<Op, Map<OutcomeCode, Counter>> requests;
    final Map<RetryReason, Counter> retries;
    final Map<FailureCode, Counter> failures;
    final Counter cacheHits;
    final Counter cacheMisses;
    final Counter redirects;
    final List<Counter> all = new ArrayList<>();

    private final MeterRegistry registry;
    private final String group;

    GroupMeters(MeterRegistry registry, String group) {
      this.registry = registry;
      this.group = group;
      requests =
          meterPerOp(op -> meterPerValue(OutcomeCode.values(), outcome -> requests(op, outcome)));
      retries =
          meterPerValue(
              RetryReason.values(),
              reason -> counter("retries", "Requests retried.", "reason", reason.text()));
      failures = meterPerValue(FailureCode.values(), this::failures);
      cacheHits = counter("leader_cache_hits", "Requests whose group's leader was known.");
      cacheMisses =
          counter("leader_cache_misses", "Requests that waited for their leader to be found.");
      redirects = counter("redirects", "Requests that a node redirected.");
    }

    private Counter requests(Op op, OutcomeCode outcome) {
      return counter("requests", "Requests completed.", "op", op.text(), "outcome", outcome.text());
    }

    private Counter failures(FailureCode code) {
      String description = "Requests that got no response from the group's state machine.";
      return counter("failures", description, "code", code.name().toLowerCase(Locale.ROOT));
    }

    private Counter counter(String name, String description, String... tags) {
      Counter counter =
          Counter.builder("flotilla_balancer_" + name)
              .description(description)
              .tag("group", group)
              .tags(tags)
              .register(registry);
      all.add(counter);
      return counter;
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
  public void attemptQueued() {
    queuedTransactionAttempts.increment();
  }

  @Override
  public void attemptBegun() {
    transactionAttempts.increment();
  }

  @Override
  public void transactionEnded(TxnPath path, KvAnswer response) {
    Counter counter = transactions.getOrDefault(path, Map.of()).get(response.outcome());
    if (counter != null) {
      counter.increment();
    }
  }

  @Override
  public void finished(Op op, GroupAnswer response, long durationNanos) {
    count(op, response);
    Timer duration = durations.get(op);
    if (duration != null && op != Op.MVCC_WATCH) { // A long poll's duration is not latency.
      duration.record(durationNanos, TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void refused(Op op, KvAnswer.Failed response) {
    count(op, response);
  }

  private void count(Op op, GroupAnswer response) {
    if (!durations.containsKey(op)) {
      // Batches and the internal requests of a transaction have no meters. Their individual writes,
      // or the whole transaction, are counted instead.
      return;
    }
    increment(
        response.group(),
        meters -> {
          Map<OutcomeCode, Counter> outcomes = meters.requests.get(op);
          return outcomes == null ? null : outcomes.get(response.outcome());
        });
    if (response instanceof KvAnswer.Failed failed && !isPollTimeout(op, failed)) {
      increment(response.group(), meters -> meters.failures.get(failed.code()));
    }
  }

  /** Returns whether an etcd watch's long poll ended without changes, which is not a failure. */
  private static boolean isPollTimeout(Op op, KvAnswer.Failed response) {
    return op == Op.MVCC_WATCH && response.code() == FailureCode.TIMEOUT;
  }

  /** Increments a group's counter, unless the group is unknown and so has no name for the label. */
  private void increment(int group, Function<GroupMeters, @Nullable Counter> selector) {
    GroupMeters meters = groups.get(group);
    Counter counter = meters == null ? null : selector.apply(meters);
    if (counter != null) {
      counter.increment();
    }
  }
}
