package dev.flotilla.control.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.proto.kv.v1.Evict;
import dev.flotilla.proto.kv.v1.EvictionGoal;
import dev.flotilla.proto.kv.v1.FindVictims;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaQuery;
import dev.flotilla.proto.kv.v1.QuotaResult;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Evicts keys from one group until it meets its goal (the number of bytes to keep) for each quota
 * (a limit on the bytes under a key prefix). One batch runs at a time, and the quotas are served
 * round-robin. All methods and callbacks run on the serial executor of the {@link QuotaEnforcer}.
 *
 * <p>Steps are short and yield to clients, however much there is to evict. Only while writers
 * outpace them do they stop yielding, and double in each of the enforcer's rounds. They reach their
 * maximum long before the quota would reject writes.
 */
final class GroupEviction {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final int PACED_STEP_KEYS = 64;
  private static final int MAX_STEP_KEYS = 4_096;

  /** After this time, steps also grow while usage is falling but still above where it began. */
  private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * An eviction in progress.
   *
   * @param search the query with which the group's leader selects the next keys to evict
   * @param sinceNanos the time since which the group has continuously exceeded its goals for the
   *     quota
   * @param initialBytes the group's usage at that time
   * @param lastBytes the usage in the latest round
   */
  private record EvictionTask(
      FindVictims search, long sinceNanos, long initialBytes, long lastBytes) {}

  private record FinishedGoal(EvictionGoal goal, long atNanos) {}

  private final int group;
  private final GroupCalls calls;
  private final RouterEnvironment.Ticker ticker;

  /** The evictions in progress by quota prefix, in the order in which they run next. */
  private final LinkedHashMap<ByteString, EvictionTask> tasks = new LinkedHashMap<>();

  /** The most recently finished goal, by quota prefix. */
  private final Map<ByteString, FinishedGoal> finished = new HashMap<>();

  /** The step size by quota prefix. It outlasts a task, because the writers usually do too. */
  private final Map<ByteString, Integer> stepKeys = new HashMap<>();

  private boolean running;

  GroupEviction(int group, GroupCalls calls, RouterEnvironment.Ticker ticker) {
    this.ticker = ticker;
    this.group = group;
    this.calls = calls;
  }

  /**
   * Sets or replaces the goal for a quota, given the group's current usage.
   *
   * @param isNearLimit whether the quota's excess is small enough to let it grow
   */
  void setGoal(FindVictims search, long bytes, boolean isNearLimit) {
    ByteString prefix = search.getGoal().getPrefix();
    EvictionTask old =
        tasks.getOrDefault(prefix, new EvictionTask(search, ticker.nanoTime(), bytes, bytes));
    tasks.put(prefix, new EvictionTask(search, old.sinceNanos, old.initialBytes, bytes));
    if (isNearLimit) {
      setStepKeys(prefix, stepKeys(prefix) / 2);
    } else if (bytes > old.lastBytes || isFallingBehind(prefix, bytes, CATCH_UP_NANOS)) {
      setStepKeys(prefix, stepKeys(prefix) * 2);
    }
  }

  private int stepKeys(ByteString prefix) {
    return stepKeys.getOrDefault(prefix, PACED_STEP_KEYS);
  }

  private void setStepKeys(ByteString prefix, int keys) {
    stepKeys.put(prefix, Math.clamp(keys, PACED_STEP_KEYS, MAX_STEP_KEYS));
  }

  /** Returns the quota's goal if it is active or finished no earlier than the time, or null. */
  @Nullable EvictionGoal goalSince(ByteString prefix, long nanos) {
    EvictionTask task = tasks.get(prefix);
    if (task != null) {
      return task.search.getGoal();
    }
    FinishedGoal last = finished.get(prefix);
    return last != null && last.atNanos - nanos >= 0 ? last.goal : null;
  }

  void cancel(ByteString prefix) {
    tasks.remove(prefix);
  }

  void cancelAll() {
    tasks.clear();
    finished.clear();
    stepKeys.clear();
  }

  /** Returns whether the group has evicted for this long and yet has more bytes than at first. */
  boolean isFallingBehind(ByteString prefix, long bytes, long forNanos) {
    EvictionTask task = tasks.get(prefix);
    return task != null
        && ticker.nanoTime() - task.sinceNanos >= forNanos
        && bytes > task.initialBytes;
  }

  /** Continues evicting until all goals are reached or a call fails. */
  void resume() {
    if (running || tasks.isEmpty()) {
      return;
    }
    running = true;
    Map.Entry<ByteString, EvictionTask> first = tasks.firstEntry();
    FindVictims search = first.getValue().search;
    tasks.putLast(first.getKey(), first.getValue());
    FindVictims.Builder step = search.toBuilder().setMaxKeys(stepKeys(first.getKey()));
    ByteString query = QuotaQuery.newBuilder().setFind(step).build().toByteString();
    BackgroundKind kind = step.getMaxKeys() == PACED_STEP_KEYS ? BackgroundKind.EVICTION : null;
    var _ =
        QuotaUsageCollector.resultOf(calls.query(group, query, kind, TIMEOUT_NANOS))
            .thenCompose(found -> evict(search.getGoal(), found))
            .thenAccept(result -> afterStep(search, result));
  }

  private CompletableFuture<Optional<QuotaResult>> evict(
      EvictionGoal goal, Optional<QuotaResult> found) {
    if (found.isEmpty()
        || found.get().getVictimsCount() == 0
        || !tasks.containsKey(goal.getPrefix())) {
      return CompletableFuture.completedFuture(found);
    }
    Evict.Builder evict =
        Evict.newBuilder().setGoal(goal).addAllVictims(found.get().getVictimsList());
    ByteString command = QuotaCommand.newBuilder().setEvict(evict).build().toByteString();
    return QuotaUsageCollector.resultOf(calls.command(group, command, TIMEOUT_NANOS));
  }

  private void afterStep(FindVictims search, Optional<QuotaResult> result) {
    running = false;
    if (result.isEmpty()) {
      return;
    }
    ByteString prefix = search.getGoal().getPrefix();
    EvictionTask task = tasks.get(prefix);
    if (!result.get().getMore() && task != null && task.search.equals(search)) {
      tasks.remove(prefix);
      setStepKeys(prefix, stepKeys(prefix) / 2);
      finished.put(prefix, new FinishedGoal(search.getGoal(), ticker.nanoTime()));
    }
    resume();
  }
}
