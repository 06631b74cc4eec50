package dev.flotilla.balancer.view;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.operation.QuotaUsage;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.control.quota.QuotaUsageCollector;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.Tick;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * This balancer's view of the storage quotas. While any exists, this class polls the groups for
 * their usage once per second, and reports the Redis port's rejected writes. Thread-safe.
 */
public final class QuotaWatch implements AutoCloseable {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final GroupCalls groups;
  private final RouterEnvironment environment;
  private final QuotaUsageCollector usageCollector;

  private final PeriodicTask polls;

  private volatile List<QuotaStatus> statuses = List.of();
  private volatile List<Quota> quotas = List.of();

  // Guarded by this.
  private @Nullable MetaCopy latestMetadata;
  private @Nullable ClusterState parsedState;
  private long quotasRevision;
  private final Map<ByteString, Integer> unreportedRejections = new HashMap<>();
  private final Map<String, Evictions> evictionsByPrefix = new HashMap<>();
  private boolean polling;
  private boolean closed;

  /**
   * The evictions under one prefix. The counter resets when the quota is removed and created again,
   * but the total keeps growing.
   */
  private record Evictions(long counter, long total) {
    Evictions followedBy(Evictions next) {
      return new Evictions(next.counter, total + Math.max(0, next.counter - counter));
    }
  }

  public QuotaWatch(GroupCalls groups, RouterEnvironment environment) {
    this.groups = groups;
    this.environment = environment;
    usageCollector = new QuotaUsageCollector(groups, environment.ticker());
    polls = environment.task("quota-use");
  }

  public QuotaUsageCollector usageCollector() {
    return usageCollector;
  }

  /** Returns the quotas' status as of the last poll, sorted by prefix, without blocking. */
  public List<QuotaStatus> statuses() {
    return statuses;
  }

  /** Returns the quotas' usage as of the last poll, keyed by prefix. */
  public Map<ByteString, QuotaUsage> usage() {
    Map<ByteString, QuotaUsage> usage = new LinkedHashMap<>();
    statuses.forEach(quota ->
        usage.put(
            ByteString.copyFromUtf8(quota.prefix()),
            new QuotaUsage(quota.effectiveLimitBytes(), quota.unevictableBytes())));
    return usage;
  }

  /** Returns the number of keys that quotas under this prefix evicted, even removed quotas. */
  public synchronized long evictedKeysUnder(String prefix) {
    return evictionsByPrefix.entrySet().stream()
        .filter(quota -> quota.getKey().startsWith(prefix))
        .mapToLong(quota -> quota.getValue().total)
        .sum();
  }

  /** Returns the quota that covers the given key or prefix. */
  public Optional<Quota> quotaCovering(ByteString name) {
    return quotas.stream().filter(quota -> name.startsWith(quota.getPrefix())).findFirst();
  }

  /** Whether any key with this prefix may be evicted. */
  public boolean evictsAnyUnder(ByteString prefix) {
    return quotas.stream()
        .filter(Quota::getEvicts)
        .map(Quota::getPrefix)
        .anyMatch(quotaPrefix -> quotaPrefix.startsWith(prefix) || prefix.startsWith(quotaPrefix));
  }

  /** Updates the quota definitions from the latest copy of the metadata group's records. */
  public void updateMetadata(MetaCopy copy) {
    MetaCopy.Entry entry = copy.entries().get(StateKeys.QUOTAS);
    synchronized (this) {
      latestMetadata = copy;
      if ((entry == null ? 0 : entry.revision()) == quotasRevision) {
        return;
      }
      quotasRevision = entry == null ? 0 : entry.revision();
      quotas = state().quotas();
      updateStatuses();
      if (polling) {
        return;
      }
      polling = true;
    }
    poll();
  }

  /** Counts writes that this balancer rejected for a quota without sending them to a group. */
  public synchronized void countRefused(ByteString prefix, int writes) {
    if (quotaCovering(prefix).isPresent()) {
      unreportedRejections.merge(prefix, writes, Integer::sum);
    }
  }

  /** Parses lazily, because the metadata changes many times per second during slot migrations. */
  private synchronized ClusterState state() {
    MetaCopy copy = Objects.requireNonNull(latestMetadata);
    if (parsedState == null || parsedState.revision() != copy.revision()) {
      parsedState = ClusterState.of(copy).orElseThrow();
    }
    return parsedState;
  }

  private synchronized void updateStatuses() {
    statuses = usageCollector.statuses(state());
    for (QuotaStatus quota : statuses) {
      Evictions current = new Evictions(quota.evictedKeys(), quota.evictedKeys());
      evictionsByPrefix.merge(quota.prefix(), current, Evictions::followedBy);
    }
  }

  private void poll() {
    synchronized (this) {
      polling = !closed && !quotas.isEmpty();
      if (!polling) {
        return;
      }
    }
    environment.timer().after(INTERVAL_NANOS, this::poll);
    var _ =
        polls.start(() -> {
          ClusterState state = state();
          reportRefusals(state);
          return usageCollector.fetch(state).thenRun(this::updateStatuses);
        });
  }

  /**
   * Sends the counts of rejected writes to a group, in a tick, for the quotas' statistics. A failed
   * report is not retried, because it may have been applied and would then count twice.
   */
  private void reportRefusals(ClusterState state) {
    Tick.Builder tick = Tick.newBuilder();
    synchronized (this) {
      unreportedRejections.forEach(
          (prefix, writes) -> tick.addRefusedBuilder().setPrefix(prefix).setCount(writes));
      unreportedRejections.clear();
    }
    if (tick.getRefusedCount() > 0) {
      ByteString command = Command.newBuilder().setTick(tick).build().toByteString();
      // Any group can store the counts, because a poll sums those of all groups. Choose one that
      // owns a slot, because another may be removed before the next poll.
      var _ = groups.command(state.slots().groupOf(0), command, INTERVAL_NANOS);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    polls.close();
  }
}
