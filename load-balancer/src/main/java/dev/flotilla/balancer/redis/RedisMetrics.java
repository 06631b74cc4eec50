package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.view.QuotaWatch;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.runtime.ScriptOutput;
import dev.flotilla.redis.view.RedisLimit;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of the Redis port. Commands are counted by family (Redis's command group), because
 * there are about two hundred of them. As the engine's listener, this class also passes on the
 * output of scripts.
 */
final class RedisMetrics implements EngineEvents {
  private static final Duration[] BUCKETS =
      DoubleStream.of(0.25, 0.5, 1, 2, 5, 10, 25, 50, 100, 250, 1_000, 5_000)
          .mapToObj(millis -> Duration.ofNanos(Math.round(millis * 1e6)))
          .toArray(Duration[]::new);

  /** Limits the number of distinct error codes, because scripts can return arbitrary ones. */
  private static final int MAX_ERROR_CODES = 128;

  private static final int MAX_CODE_LENGTH = 32;

  /**
   * Why the port has closed a connection. {@code TOO_MANY} refers to the limit on connections,
   * {@code SLOW} to a client that sends or reads too slowly, and {@code MISSED_MESSAGES} to a
   * subscriber that may have missed a published message.
   */
  enum DropReason {
    TOO_MANY,
    PROTOCOL,
    SLOW,
    MEMORY,
    UNAUTHENTICATED,
    MISSED_MESSAGES
  }

  private record Outcomes(Counter ok, Counter error) {}

  final AtomicInteger connections = new AtomicInteger();
  final Counter accepted;
  final Counter hits;
  final Counter misses;
  final Counter conflicts;
  final Counter batches;

  // Statistics for the INFO command.
  final SortedMap<String, Long> errors = new ConcurrentSkipListMap<>();
  final AtomicInteger blocked = new AtomicInteger();
  final LongAdder answered = new LongAdder();
  final LongAdder failed = new LongAdder();
  final LongAdder receivedBytes = new LongAdder();
  final LongAdder sentBytes = new LongAdder();

  private final MeterRegistry registry;
  private final Map<CommandGroup, Outcomes> families = new EnumMap<>(CommandGroup.class);
  private final Outcomes unknown;
  private final Map<DropReason, Counter> dropped = new EnumMap<>(DropReason.class);
  private final Timer durations;

  /** Counts executions of batches, which run again for a key that has not been fetched. */
  private final Counter runs;

  /** Counts the times that a batch waited for a reserved key. */
  private final Counter yields;

  /** Counts the batches that a Raft group rejected, and that were retried in smaller pieces. */
  private final Counter splits;

  private final Map<RedisLimit, Counter> exceededLimits = new EnumMap<>(RedisLimit.class);
  private final Timer succeededLargeTransactions;
  private final Timer failedLargeTransactions;

  private final QuotaWatch quotas;

  private final ClusterLoad load;

  final CommandMonitors monitors;
  private final ScriptLog scriptLog;

  RedisMetrics(MeterRegistry registry, RedisHost host) {
    this.load = host.load();
    this.quotas = host.quotas();
    this.monitors = new CommandMonitors(InstantSource.system(), host.membership());
    this.scriptLog = new ScriptLog(host::nanoTime);
    this.registry = registry;
    for (CommandGroup group : CommandGroup.values()) {
      families.put(group, outcomes(group.redisName()));
    }
    unknown = outcomes("unknown");
    for (DropReason reason : DropReason.values()) {
      dropped.put(
          reason,
          counter(
              "dropped_connections",
              "Connections that the Redis port closed.",
              "reason",
              label(reason)));
    }
    Gauge.builder("flotilla_redis_connections", connections, AtomicInteger::get)
        .description("Open connections of the Redis port.")
        .register(registry);
    durations =
        Timer.builder("flotilla_redis_command_duration")
            .description(
                "Time from accepting a Redis command to its reply, excluding blocking commands.")
            .serviceLevelObjectives(BUCKETS)
            .register(registry);
    accepted = counter("accepted_connections", "Connections that the Redis port accepted.");
    hits = counter("keyspace_hits", "Keys that Redis read commands found.");
    misses = counter("keyspace_misses", "Keys that Redis read commands did not find.");
    batches = counter("batches", "Batches of Redis commands completed.");
    runs =
        counter(
            "runs",
            "Batch executions; a batch runs again if it needs a key that has not been fetched.");
    conflicts = counter("conflicts", "Batches retried because a key had changed concurrently.");
    yields = counter("yields", "Times that a batch waited for an older batch's key reservation.");
    splits = counter("splits", "Batches that a group refused, and that were split and retried.");
    // Every series starts at 0, or PromQL's increase() would miss the first rejection.
    for (RedisLimit limit : RedisLimit.values()) {
      exceededLimits.put(
          limit,
          counter("limit_exceeded", "Redis commands that a limit refused.", "limit", label(limit)));
    }
    succeededLargeTransactions = largeTransactions("ok");
    failedLargeTransactions = largeTransactions("error");
  }

  private static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** Creates a timer for large transactions, which use two-phase locking because of their size. */
  private Timer largeTransactions(String outcome) {
    return Timer.builder("flotilla_redis_large_transaction_duration")
        .description("How long attempts of large transactions held their locks.")
        .tag("outcome", outcome)
        .register(registry);
  }

  private Outcomes outcomes(String family) {
    String description = "Redis commands completed.";
    return new Outcomes(
        counter("commands", description, "family", family, "outcome", "ok"),
        counter("commands", description, "family", family, "outcome", "error"));
  }

  private Counter counter(String name, String description, String... tags) {
    return Counter.builder("flotilla_redis_" + name)
        .description(description)
        .tags(tags)
        .register(registry);
  }

  /**
   * Records a command's reply and latency, and whether it was rejected without being executed. The
   * command is null if it is unknown or was rejected before it was decoded.
   */
  void recordReply(@Nullable PortCommand command, Reply reply, boolean rejected, long nanos) {
    Outcomes outcomes =
        command == null ? unknown : families.getOrDefault(command.spec.group(), unknown);
    answered.increment();
    if (reply instanceof Reply.Failure failure) {
      outcomes.error.increment();
      countError(failure.text());
    } else {
      outcomes.ok.increment();
    }
    if (command != null && rejected) {
      command.rejectedCalls.increment();
    } else if (command != null) {
      command.calls.increment();
      if (reply instanceof Reply.Failure) {
        command.failedCalls.increment();
      }
      if (!command.spec.has(CommandFlag.BLOCKING)) {
        command.totalNanos.add(nanos);
        command.latencies.record(nanos);
        durations.record(nanos, TimeUnit.NANOSECONDS);
      }
    }
  }

  private void countError(ByteString text) {
    failed.increment();
    int end = 0;
    while (end < Math.min(text.size(), MAX_CODE_LENGTH) && isCapital(text.byteAt(end))) {
      end++;
    }
    String code = text.substring(0, end).toStringUtf8();
    boolean known = errors.size() < MAX_ERROR_CODES || errors.containsKey(code);
    errors.merge(end > 0 && known ? code : "ERR", 1L, Long::sum);
  }

  private static boolean isCapital(byte letter) {
    return letter >= 'A' && letter <= 'Z';
  }

  Counter dropped(DropReason reason) {
    return Objects.requireNonNull(dropped.get(reason));
  }

  @Override
  public void batchEnded(int commands, int batchRuns) {
    batches.increment();
    runs.increment(batchRuns);
  }

  @Override
  public void refusedForQuota(ByteString prefix, int commands) {
    quotas.countRefused(prefix, commands);
  }

  @Override
  public void limitExceeded(RedisLimit limit, String command, ByteString key, String error) {
    Objects.requireNonNull(exceededLimits.get(limit)).increment();
    load.limitExceeded(label(limit), command, key, error);
  }

  @Override
  public void largeTransactionEnded(boolean succeeded, long nanos) {
    (succeeded ? succeededLargeTransactions : failedLargeTransactions)
        .record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void conflict() {
    conflicts.increment();
  }

  @Override
  public void batchYielded() {
    yields.increment();
  }

  @Override
  public void batchSplit() {
    splits.increment();
  }

  @Override
  public void recordLookups(int found, int missed) {
    hits.increment(found);
    misses.increment(missed);
  }

  @Override
  public @Nullable String monitorLine(int database, List<ByteString> arguments) {
    return monitors.scriptLine(database, arguments);
  }

  @Override
  public boolean logsScriptsAt(int level) {
    return ScriptLog.isEnabled(level);
  }

  @Override
  public void scriptsEnded(ScriptOutput output) {
    output.logLines.forEach(scriptLog::write);
    monitors.onScriptsEnded(output);
  }
}
