package dev.flotilla.control.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.operation.QuotaRules;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.kv.v1.EvictionGoal;
import dev.flotilla.proto.kv.v1.FindVictims;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.QuotaUse;
import dev.flotilla.proto.kv.v1.SetQuotas;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the quotas. In each round, this class sums the groups' usage, sends the groups rules
 * that say which quotas are full, and assigns eviction goals. No rounds run while there are no
 * quotas. All methods and callbacks run on the driver's serial executor.
 */
public final class QuotaEnforcer {
  static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** How long a round waits for usage reports before it continues without the missing ones. */
  private static final long REPORT_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How long a group treats a quota as full unless the rule is renewed. */
  static final long FULL_TTL_MILLIS = 10_000;

  /**
   * A quota with eviction starts to reject writes if its usage is twice its limit and eviction has
   * been falling behind for this long.
   */
  static final long MAX_EVICTION_LAG_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final StateStore store;

  private final GroupCalls calls;

  private final RouterEnvironment environment;

  private final QuotaUsageCollector usageCollector;
  private final PeriodicTask rounds;

  /** The eviction task of each group. */
  private final Map<Integer, GroupEviction> evictions = new TreeMap<>();

  /** The groups with a rule update in flight. */
  private final Set<Integer> sending = new HashSet<>();

  private @Nullable ClusterState state;
  private boolean running;
  private boolean finishingRecount;

  /** The revision of an empty quota list that all groups have applied, or 0 if never set. */
  private long emptyRevision;

  public QuotaEnforcer(StateStore store, GroupCalls calls, RouterEnvironment environment) {
    this.store = store;
    this.calls = calls;
    this.environment = environment;
    usageCollector = new QuotaUsageCollector(calls, environment.ticker());
    rounds = environment.task("quotas");
  }

  public void update(ClusterState next) {
    if (state != null && state.revisionOf(StateKeys.QUOTAS) != next.revisionOf(StateKeys.QUOTAS)) {
      evictions.values().forEach(GroupEviction::cancelAll);
    }
    state = next;
    if (!running) {
      nextRound();
    }
  }

  /**
   * Preserves a group's counts of evicted keys and refused writes, so that the totals do not fall
   * when the group is removed. The counts are added to each quota's {@code retired} fields as part
   * of {@code removal}.
   */
  public void keepCountersOfRemovedGroup(ClusterState baseState, int group, StateChange removal) {
    QuotaList.Builder next = QuotaList.newBuilder();
    for (Quota quota : baseState.quotas()) {
      QuotaUse use = usageCollector.lastUsage(group, quota.getPrefix());
      next.addQuotas(
          quota.toBuilder()
              .setRetiredEvictedKeys(quota.getRetiredEvictedKeys() + use.getEvictedKeys())
              .setRetiredRefusedWrites(quota.getRetiredRefusedWrites() + use.getRefusedWrites()));
    }
    if (!next.getQuotasList().equals(baseState.quotas())) {
      removal.put(StateKeys.QUOTAS, next.build());
    }
  }

  public void close() {
    rounds.close();
  }

  private void nextRound() {
    ClusterState baseState = Objects.requireNonNull(state);
    running = baseState.revisionOf(StateKeys.QUOTAS) != emptyRevision;
    if (running) {
      environment.timer().after(ROUND_NANOS, this::nextRound);
      var _ = rounds.start(() -> collectUsage(baseState).thenRun(this::enforceAll));
    }
  }

  private CompletableFuture<?> collectUsage(ClusterState baseState) {
    CompletableFuture<Boolean> timeout = new CompletableFuture<>();
    environment.timer().after(REPORT_WAIT_NANOS, () -> timeout.complete(true));
    return CompletableFuture.anyOf(timeout, usageCollector.queryAll(baseState));
  }

  private void enforceAll() {
    ClusterState baseState = Objects.requireNonNull(state);
    List<Integer> groups = QuotaUsageCollector.groupsOf(baseState);
    evictions.keySet().retainAll(new HashSet<>(groups));

    Map<Integer, QuotaUsageCollector.Answer> reports = usageCollector.recentReports();
    SetQuotas.Builder desired = SetQuotas.newBuilder().setRevision(baseState.revision());
    for (Quota quota : baseState.quotas()) {
      desired.addRules(enforce(quota, reports));
    }
    finishRecounts(baseState, reports);
    SetQuotas rules = desired.build();
    List<Integer> outdated =
        reports.keySet().stream()
            .filter(group -> !hasCurrentRules(Objects.requireNonNull(reports.get(group)), rules))
            .toList();
    outdated.forEach(group -> send(group, rules));
    evictions.values().forEach(GroupEviction::resume);
    if (rules.getRulesCount() == 0 && outdated.isEmpty() && reports.size() == groups.size()) {
      emptyRevision = baseState.revisionOf(StateKeys.QUOTAS);
    }
  }

  /** Starts the evictions that a quota needs, and returns the rule that the groups should apply. */
  private QuotaRule enforce(Quota quota, Map<Integer, QuotaUsageCollector.Answer> reports) {
    ByteString prefix = quota.getPrefix();
    QuotaRule rule =
        QuotaRule.newBuilder()
            .setPrefix(prefix)
            .setEvicts(quota.getEvicts())
            .setOnlyVolatile(quota.getOnlyVolatile())
            .setExactSizes(quota.getExactSizes())
            .setRecounts(!quota.getExactSizes())
            .build();
    long limit = quota.getBytes() + quota.getAllowanceBytes();
    long sum = reports.values().stream().mapToLong(report -> report.usage(prefix).getBytes()).sum();
    long unevictable = quota.getEvicts() ? 0 : sum;
    if (quota.getOnlyVolatile()) {
      unevictable =
          reports.values().stream().mapToLong(report -> report.persistentBytes(prefix)).sum();
    }
    if (quota.getEvicts()) {
      long capacity = Math.max(0, limit - unevictable);
      assignEvictionGoals(rule, capacity, quota.getAllowanceBytes(), sum - unevictable, reports);
    }
    boolean isFull = unevictable >= limit || (sum / 2 > limit && isFallingBehind(prefix, reports));
    return rule.toBuilder()
        .setFullMillis(isFull ? FULL_TTL_MILLIS : 0)
        // At 1.5 times the limit a quota is overfull: unlike a merely full one, it rejects a
        // transaction that adds bytes even if it also removes a key.
        .setOverfull(unevictable - limit >= limit / 2)
        .build();
  }

  /** Commits the results of a finished {@link QuotaRecount}. A later round retries a failure. */
  private void finishRecounts(
      ClusterState baseState, Map<Integer, QuotaUsageCollector.Answer> reports) {
    if (!finishingRecount) {
      QuotaRecount.finish(baseState, reports.values())
          .ifPresent(change -> {
            finishingRecount = true;
            var _ = store.commit(change).whenComplete((_, _) -> finishingRecount = false);
          });
    }
  }

  // ---- rules ----

  /**
   * Returns whether a group's rules are up to date. The full state of a quota counts as outdated
   * once half its TTL has passed, so that it is renewed.
   */
  private static boolean hasCurrentRules(QuotaUsageCollector.Answer report, SetQuotas rules) {
    for (QuotaRule desired : rules.getRulesList()) {
      QuotaUse use = report.usage(desired.getPrefix());
      long leftMillis = use.getRule().getFullMillis();
      if (!use.hasRule()
          || !use.getRule().equals(desired.toBuilder().setFullMillis(leftMillis).build())
          || (desired.getFullMillis() == 0 ? leftMillis > 0 : leftMillis < FULL_TTL_MILLIS / 2)) {
        return false;
      }
    }
    return report.usages().size() == rules.getRulesCount();
  }

  /** Ignores the result, because the next round shows whether the rules were applied. */
  private void send(int group, SetQuotas rules) {
    if (sending.add(group)) {
      ByteString command = QuotaCommand.newBuilder().setSet(rules).build().toByteString();
      var _ =
          calls
              .command(group, command, TIMEOUT_NANOS)
              .whenComplete((_, _) -> sending.remove(group));
    }
  }

  // ---- eviction ----

  /**
   * Assigns eviction goals to the groups if the evictable keys exceed their capacity.
   *
   * @param capacity the part of the limit that is available to evictable keys
   * @param allowance the bytes that a recount added to the limit. They belong to a few large Redis
   *     streams, whose groups would do most of the evicting if it were divided by bytes. With an
   *     allowance, it is therefore divided by key counts
   * @param sum the total size of the evictable keys
   */
  private void assignEvictionGoals(
      QuotaRule rule,
      long capacity,
      long allowance,
      long sum,
      Map<Integer, QuotaUsageCollector.Answer> reports) {
    ByteString prefix = rule.getPrefix();
    QuotaMeasure measure = QuotaRules.evictableMeasure(rule);
    long goal = capacity - Math.max(0, capacity - allowance) / 10;
    if (sum <= goal) {
      evictions.values().forEach(eviction -> eviction.cancel(prefix));
    }
    // Wait until all groups have counted by this measure. A group that has not cannot evict, so the
    // others would evict its share.
    if (sum <= capacity
        || reports.values().stream()
            .map(report -> report.usage(prefix))
            .anyMatch(use ->
                use.getKeys() > 0
                    && (use.getCounting()
                        || QuotaRules.evictableMeasure(use.getRule()) != measure))) {
      return;
    }
    // roundsUp lets a group evict a key that is much larger than the bytes it still has to free.
    // Only the largest group may do so. Otherwise, if each group held one large key, a small excess
    // would evict all of these keys.
    int largest =
        reports.entrySet().stream()
            .max(Comparator.comparingLong(each -> each.getValue().evictableBytes(prefix)))
            .map(Map.Entry::getKey)
            .orElse(0);
    boolean isNearLimit = sum - capacity <= capacity / 20;
    divideGoal(prefix, measure, goal, allowance > 0, reports)
        .forEach((group, groupGoal) -> {
          long bytes = Objects.requireNonNull(reports.get(group)).evictableBytes(prefix);
          FindVictims search =
              FindVictims.newBuilder()
                  .setGoal(groupGoal)
                  .setRoundsUp(group == largest && allowance == 0)
                  .build();
          if (bytes > groupGoal.getBytes()) {
            evictions
                .computeIfAbsent(group, _ -> new GroupEviction(group, calls, environment.ticker()))
                .setGoal(search, bytes, isNearLimit);
          }
        });
  }

  /**
   * Divides the total goal among the groups. A group keeps its current goal until a usage report
   * reflects the result. The other groups share the remainder in proportion to their bytes or, if
   * {@code byKeys} is set, evict the excess in proportion to their key counts. Redividing the whole
   * goal in each round would take more and more from the fast groups while another group is slow or
   * unresponsive.
   */
  private Map<Integer, EvictionGoal> divideGoal(
      ByteString prefix,
      QuotaMeasure measure,
      long totalBytes,
      boolean byKeys,
      Map<Integer, QuotaUsageCollector.Answer> reports) {
    Map<Integer, EvictionGoal> goals = new TreeMap<>();
    long remainingGoalBytes = totalBytes;
    long remainingUsedBytes = 0;
    long remainingKeys = 0;
    for (Map.Entry<Integer, QuotaUsageCollector.Answer> each : reports.entrySet()) {
      GroupEviction eviction = evictions.get(each.getKey());
      EvictionGoal kept =
          eviction == null ? null : eviction.goalSince(prefix, each.getValue().requestedNanos());
      if (kept == null) {
        remainingUsedBytes += each.getValue().evictableBytes(prefix);
        remainingKeys += each.getValue().usage(prefix).getKeys();
      } else {
        goals.put(each.getKey(), kept);
        remainingGoalBytes -= kept.getBytes();
      }
    }
    double share = Math.clamp((double) remainingGoalBytes / Math.max(1, remainingUsedBytes), 0, 1);
    double excessPerKey =
        Math.max(0.0, remainingUsedBytes - remainingGoalBytes) / Math.max(1, remainingKeys);
    ToDoubleFunction<QuotaUsageCollector.Answer> target =
        report ->
            byKeys
                ? Math.max(
                    0,
                    report.evictableBytes(prefix) - excessPerKey * report.usage(prefix).getKeys())
                : share * report.evictableBytes(prefix);
    reports.forEach((group, report) ->
        goals.putIfAbsent(
            group,
            EvictionGoal.newBuilder()
                .setPrefix(prefix)
                // A slot migration changes the group's usage, so the group ignores the goal once
                // its epoch (slot table version) differs from this one.
                .setEpoch(report.epoch())
                .setMeasure(measure)
                .setBytes((long) target.applyAsDouble(report))
                .build()));
    return goals;
  }

  private boolean isFallingBehind(
      ByteString prefix, Map<Integer, QuotaUsageCollector.Answer> reports) {
    return reports.entrySet().stream()
        .anyMatch(each -> {
          GroupEviction eviction = evictions.get(each.getKey());
          long bytes = each.getValue().evictableBytes(prefix);
          return eviction != null
              && eviction.isFallingBehind(prefix, bytes, MAX_EVICTION_LAG_NANOS);
        });
  }
}
