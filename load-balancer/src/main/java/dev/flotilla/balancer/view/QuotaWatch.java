package dev.flotilla.balancer.view;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.control.quota.QuotaSurvey;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.proto.task.PeriodicTask;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The quotas as this balancer knows them. While there are any, it asks the groups for their use
 * once a second, and tells one of them how many writes the Redis port has refused. Thread-safe.
 */
public final class QuotaWatch implements AutoCloseable {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final GroupCalls groups;
  private final RouterEnvironment environment;
  private final QuotaSurvey survey;
  private final PeriodicTask polls;

  private volatile List<QuotaStatus> last = List.of();
  private volatile List<Quota> quotas = List.of();

  // Guarded by this.
  private @Nullable MetaCopy newest;
  private @Nullable ClusterState parsed;
  private long quotasRevision;
  private final Map<ByteString, Integer> unreported = new HashMap<>();
  private final Map<String, Evictions> evictionsByPrefix = new HashMap<>();
  private boolean polling;
  private boolean closed;

  /**
   * A quota's counter starts again when the quota is removed and set anew, but its total does not.
   */
  private record Evictions(long counter, long total) {
    Evictions followedBy(Evictions next) {
      return new Evictions(next.counter, total + Math.max(0, next.counter - counter));
    }
  }

  public QuotaWatch(GroupCalls groups, RouterEnvironment environment) {
    this.groups = groups;
    this.environment = environment;
    survey = new QuotaSurvey(groups, environment.ticker());
    polls = environment.task("quota-use");
  }

  public QuotaSurvey survey() {
    return survey;
  }

  /** As of the last poll, ascending by prefix. It never waits. */
  public List<QuotaStatus> last() {
    return last;
  }

  /** The bytes that each quota still accepts as of the last poll, by its prefix. */
  public Map<ByteString, Long> room() {
    Map<ByteString, Long> room = new LinkedHashMap<>();
    last.forEach(quota ->
        room.put(
            ByteString.copyFromUtf8(quota.prefix()),
            quota.effectiveLimitBytes() - quota.unevictableBytes()));
    return room;
  }

  /** The keys that quotas under this prefix have evicted, including quotas that are removed now. */
  public synchronized long evictedKeysUnder(String prefix) {
    return evictionsByPrefix.entrySet().stream()
        .filter(quota -> quota.getKey().startsWith(prefix))
        .mapToLong(quota -> quota.getValue().total)
        .sum();
  }

  /** The quota whose prefix the name begins with. */
  public Optional<Quota> over(ByteString name) {
    return quotas.stream().filter(quota -> name.startsWith(quota.getPrefix())).findFirst();
  }

  /** Whether any key with this prefix may be evicted. */
  public boolean evictsAnyUnder(ByteString prefix) {
    return quotas.stream()
        .filter(Quota::getEvicts)
        .map(Quota::getPrefix)
        .anyMatch(its -> its.startsWith(prefix) || prefix.startsWith(its));
  }

  /** Takes the newest copy of the layout's keys in {@code meta}. */
  public void learn(MetaCopy copy) {
    MetaCopy.Entry entry = copy.entries().get(StateKeys.QUOTAS);
    synchronized (this) {
      newest = copy;
      if ((entry == null ? 0 : entry.revision()) == quotasRevision) {
        return;
      }
      quotasRevision = entry == null ? 0 : entry.revision();
      quotas = state().quotas();
      publish();
      if (polling) {
        return;
      }
      polling = true;
    }
    poll();
  }

  /** Counts writes that no group has seen. */
  public synchronized void countRefused(ByteString prefix, int writes) {
    if (over(prefix).isPresent()) {
      unreported.merge(prefix, writes, Integer::sum);
    }
  }

  /** Parsed when it is needed, because the layout changes many times a second during moves. */
  private synchronized ClusterState state() {
    MetaCopy copy = Objects.requireNonNull(newest);
    if (parsed == null || parsed.revision() != copy.revision()) {
      parsed = ClusterState.of(copy).orElseThrow();
    }
    return parsed;
  }

  private synchronized void publish() {
    last = survey.statuses(state());
    for (QuotaStatus quota : last) {
      Evictions now = new Evictions(quota.evictedKeys(), quota.evictedKeys());
      evictionsByPrefix.merge(quota.prefix(), now, Evictions::followedBy);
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
          return survey.fetch(state).thenRun(this::publish);
        });
  }

  /** A report that is lost is not repeated, because it may have arrived. */
  private void reportRefusals(ClusterState state) {
    Tick.Builder tick = Tick.newBuilder();
    synchronized (this) {
      unreported.forEach(
          (prefix, writes) -> tick.addRefusedBuilder().setPrefix(prefix).setCount(writes));
      unreported.clear();
    }
    if (tick.getRefusedCount() > 0) {
      ByteString command = Command.newBuilder().setTick(tick).build().toByteString();
      // A group without slots may be removed before anybody has read its counters again.
      var _ = groups.command(state.slots().groupOf(0), command, INTERVAL_NANOS);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    polls.close();
  }
}
