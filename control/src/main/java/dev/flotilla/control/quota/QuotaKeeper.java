package dev.flotilla.control.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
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
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.QuotaRules;
import dev.flotilla.proto.task.PeriodicTask;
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
 * Enforces the quotas, each of which limits the bytes under a key prefix across all groups. In each
 * round, this class sums the groups' usage, sends the groups rules that say which quotas are full,
 * and assigns eviction goals (the bytes that each group may keep). No rounds run while there are no
 * quotas. All methods and callbacks run on the serial executor of the control loop on the metadata
 * group's leader.
 */
public final class QuotaKeeper {
  static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** How long a round waits for usage reports before it continues without the missing ones. */
  private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How long a group treats a quota as full unless the rule is renewed. */
  static final long FULL_MILLIS = 10_000;

  /**
   * A quota with eviction starts to reject writes if its usage is twice its limit and eviction has
   * been falling behind for this long.
   */
  static final long BEHIND_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * The number of keys per eviction batch. Small batches delay clients less, while large ones keep
   * up with heavy writes.
   */
  private static final int CALM_KEYS = 256;

  private static final int URGENT_KEYS = 4_096;

  private final StateStore store;
  private final GroupCalls calls;
  private final RouterEnvironment environment;
  private final QuotaSurvey survey;
  private final PeriodicTask rounds;
  private final Map<Integer, GroupEviction> evictions = new TreeMap<>();

  /** The groups with a rule update in flight. */
  private final Set<Integer> sending = new HashSet<>();

  private @Nullable ClusterState state;
  private boolean running;
  private boolean finishingRecount;

  /**
   * The revision of an empty quota list that all groups have applied. The initial 0 matches a
   * cluster that never had quotas.
   */
  private long emptyRevision;

  public QuotaKeeper(StateStore store, GroupCalls calls, RouterEnvironment environment) {
    this.store = store;
    this.calls = calls;
    this.environment = environment;
    survey = new QuotaSurvey(calls, environment.ticker());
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
   * Adds a drained group's counters to the change that removes the group, so that the totals of
   * evicted keys and refused writes do not fall.
   */
  public void retireCounters(ClusterState basis, int group, StateChange removal) {
    QuotaList.Builder next = QuotaList.newBuilder();
    for (Quota quota : basis.quotas()) {
      QuotaUse use = survey.lastUse(group, quota.getPrefix());
      next.addQuotas(
          quota.toBuilder()
              .setRetiredEvictedKeys(quota.getRetiredEvictedKeys() + use.getEvictedKeys())
              .setRetiredRefusedWrites(quota.getRetiredRefusedWrites() + use.getRefusedWrites()));
    }
    if (basis.level() >= Levels.V0_6 && !next.getQuotasList().equals(basis.quotas())) {
      removal.put(StateKeys.QUOTAS, next.build());
    }
  }

  public void close() {
    rounds.close();
  }

  private void nextRound() {
    ClusterState basis = Objects.requireNonNull(state);
    running = basis.revisionOf(StateKeys.QUOTAS) != emptyRevision;
    if (running) {
      environment.timer().after(ROUND_NANOS, this::nextRound);
      var _ = rounds.start(() -> answers(basis).thenRun(this::decide));
    }
  }

  private CompletableFuture<?> answers(ClusterState basis) {
    CompletableFuture<Boolean> enough = new CompletableFuture<>();
    environment.timer().after(PATIENCE_NANOS, () -> enough.complete(true));
    return CompletableFuture.anyOf(enough, survey.ask(basis));
  }

  private void decide() {
    ClusterState basis = Objects.requireNonNull(state);
    List<Integer> groups = QuotaSurvey.groupsOf(basis);
    evictions.keySet().retainAll(new HashSet<>(groups));

    Map<Integer, QuotaSurvey.Answer> answers = survey.recentAnswers();
    SetQuotas.Builder wanted = SetQuotas.newBuilder().setRevision(basis.revision());
    for (Quota quota : basis.quotas()) {
      wanted.addRules(enforce(basis, quota, answers));
    }
    finishRecounts(basis, answers);
    SetQuotas rules = wanted.build();
    List<Integer> outdated =
        answers.keySet().stream()
            .filter(group -> !follows(Objects.requireNonNull(answers.get(group)), rules))
            .toList();
    outdated.forEach(group -> send(group, rules));
    evictions.values().forEach(GroupEviction::resume);
    if (rules.getRulesCount() == 0 && outdated.isEmpty() && answers.size() == groups.size()) {
      emptyRevision = basis.revisionOf(StateKeys.QUOTAS);
    }
  }

  /** Starts the evictions that a quota needs, and returns the rule that the groups should apply. */
  private QuotaRule enforce(
      ClusterState basis, Quota quota, Map<Integer, QuotaSurvey.Answer> answers) {
    ByteString prefix = quota.getPrefix();
    QuotaRule rule =
        QuotaRule.newBuilder()
            .setPrefix(prefix)
            .setEvicts(quota.getEvicts())
            .setOnlyVolatile(quota.getOnlyVolatile())
            .setExactSizes(quota.getExactSizes())
            .setRecounts(QuotaRecount.isDue(basis, quota))
            .build();
    long limit = quota.getBytes() + quota.getAllowanceBytes();
    long sum = answers.values().stream().mapToLong(answer -> answer.use(prefix).getBytes()).sum();
    long unevictable = quota.getEvicts() ? 0 : sum;
    if (quota.getOnlyVolatile()) {
      unevictable =
          answers.values().stream().mapToLong(answer -> answer.persistentBytes(prefix)).sum();
    }
    if (quota.getEvicts()) {
      long room = Math.max(0, limit - unevictable);
      orderEviction(rule, room, quota.getAllowanceBytes(), sum - unevictable, answers);
    }
    boolean isFull = unevictable >= limit || (sum / 2 > limit && isLosing(prefix, answers));
    return rule.toBuilder()
        .setFullMillis(isFull ? FULL_MILLIS : 0)
        .setOverfull(basis.level() >= Levels.V0_6 && unevictable - limit >= limit / 2)
        .build();
  }

  /**
   * Commits the results of a finished {@link QuotaRecount}, which recomputes usage after an
   * upgrade. If the write fails, a later round retries.
   */
  private void finishRecounts(ClusterState basis, Map<Integer, QuotaSurvey.Answer> answers) {
    if (!finishingRecount) {
      QuotaRecount.finish(basis, answers.values())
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
  private static boolean follows(QuotaSurvey.Answer answer, SetQuotas rules) {
    for (QuotaRule wanted : rules.getRulesList()) {
      QuotaUse use = answer.use(wanted.getPrefix());
      long leftMillis = use.getRule().getFullMillis();
      if (!use.hasRule()
          || !use.getRule().equals(wanted.toBuilder().setFullMillis(leftMillis).build())
          || (wanted.getFullMillis() == 0 ? leftMillis > 0 : leftMillis < FULL_MILLIS / 2)) {
        return false;
      }
    }
    return answer.uses().size() == rules.getRulesCount();
  }

  /**
   * Sends the rules to a group. The result is ignored, because the next round shows whether they
   * were applied.
   */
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
   * @param room the part of the limit that is available to evictable keys
   * @param allowance the bytes that a recount added to the limit to cover a few large Redis
   *     streams, which must not be evicted because of their size
   * @param sum the total size of the evictable keys
   */
  private void orderEviction(
      QuotaRule rule,
      long room,
      long allowance,
      long sum,
      Map<Integer, QuotaSurvey.Answer> answers) {
    ByteString prefix = rule.getPrefix();
    QuotaMeasure measure = QuotaRules.evictableMeasure(rule);
    long goal = room - Math.max(0, room - allowance) / 10;
    if (sum <= goal) {
      evictions.values().forEach(eviction -> eviction.cancel(prefix));
    }
    // Wait until all groups have counted by this measure. A group that has not cannot evict, so the
    // others would evict its share.
    if (sum <= room
        || answers.values().stream()
            .map(answer -> answer.use(prefix))
            .anyMatch(use ->
                use.getKeys() > 0
                    && (use.getCounting()
                        || QuotaRules.evictableMeasure(use.getRule()) != measure))) {
      return;
    }
    // Only the largest group may overshoot its goal by a large key. Otherwise a few large keys
    // spread over many groups would all be evicted.
    int largest =
        answers.entrySet().stream()
            .max(Comparator.comparingLong(each -> each.getValue().evictableBytes(prefix)))
            .map(Map.Entry::getKey)
            .orElse(0);
    int maxKeys = sum - room > room / 20 ? URGENT_KEYS : CALM_KEYS;
    divide(prefix, measure, goal, allowance > 0, answers)
        .forEach((group, own) -> {
          long bytes = Objects.requireNonNull(answers.get(group)).evictableBytes(prefix);
          FindVictims.Builder search = FindVictims.newBuilder().setGoal(own).setMaxKeys(maxKeys);
          if (bytes > own.getBytes()) {
            evictions
                .computeIfAbsent(group, _ -> new GroupEviction(group, calls, environment.ticker()))
                .order(search.setRoundsUp(group == largest && allowance == 0).build(), bytes);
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
  private Map<Integer, EvictionGoal> divide(
      ByteString prefix,
      QuotaMeasure measure,
      long totalBytes,
      boolean byKeys,
      Map<Integer, QuotaSurvey.Answer> answers) {
    Map<Integer, EvictionGoal> goals = new TreeMap<>();
    long restBytes = totalBytes;
    long restUsed = 0;
    long restKeys = 0;
    for (Map.Entry<Integer, QuotaSurvey.Answer> each : answers.entrySet()) {
      GroupEviction eviction = evictions.get(each.getKey());
      EvictionGoal kept =
          eviction == null ? null : eviction.goalSince(prefix, each.getValue().askedNanos());
      if (kept == null) {
        restUsed += each.getValue().evictableBytes(prefix);
        restKeys += each.getValue().use(prefix).getKeys();
      } else {
        goals.put(each.getKey(), kept);
        restBytes -= kept.getBytes();
      }
    }
    double share = Math.clamp((double) restBytes / Math.max(1, restUsed), 0, 1);
    double excessPerKey = Math.max(0.0, restUsed - restBytes) / Math.max(1, restKeys);
    ToDoubleFunction<QuotaSurvey.Answer> target =
        answer ->
            byKeys
                ? Math.max(
                    0, answer.evictableBytes(prefix) - excessPerKey * answer.use(prefix).getKeys())
                : share * answer.evictableBytes(prefix);
    answers.forEach((group, answer) ->
        goals.putIfAbsent(
            group,
            EvictionGoal.newBuilder()
                .setPrefix(prefix)
                .setEpoch(answer.epoch())
                .setMeasure(measure)
                .setBytes((long) target.applyAsDouble(answer))
                .build()));
    return goals;
  }

  private boolean isLosing(ByteString prefix, Map<Integer, QuotaSurvey.Answer> answers) {
    return answers.entrySet().stream()
        .anyMatch(each -> {
          GroupEviction eviction = evictions.get(each.getKey());
          long bytes = each.getValue().evictableBytes(prefix);
          return eviction != null && eviction.isLosing(prefix, bytes, BEHIND_NANOS);
        });
  }
}
