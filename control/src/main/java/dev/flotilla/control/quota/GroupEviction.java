package dev.flotilla.control.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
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
 * Evicts keys from one group until it meets its goal (the number of bytes to keep) for each quota.
 * One batch runs at a time, and the quotas are served round-robin. All methods and callbacks run on
 * the serial executor of the {@link QuotaKeeper}.
 */
final class GroupEviction {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * An eviction in progress.
   *
   * @param sinceNanos the time since which the group has continuously exceeded its goals for the
   *     quota
   * @param firstBytes the group's usage at that time
   */
  private record Order(FindVictims search, long sinceNanos, long firstBytes) {}

  private record Ended(EvictionGoal goal, long atNanos) {}

  private final int group;
  private final GroupCalls calls;
  private final RouterEnvironment.Ticker ticker;

  /** The evictions in progress by quota prefix, in the order in which they run next. */
  private final LinkedHashMap<ByteString, Order> orders = new LinkedHashMap<>();

  /** The most recently finished goal, by quota prefix. */
  private final Map<ByteString, Ended> ended = new HashMap<>();

  private boolean running;

  GroupEviction(int group, GroupCalls calls, RouterEnvironment.Ticker ticker) {
    this.ticker = ticker;
    this.group = group;
    this.calls = calls;
  }

  /**
   * Sets or replaces the goal for a quota.
   *
   * @param bytes the group's current usage
   */
  void order(FindVictims search, long bytes) {
    orders.merge(
        search.getGoal().getPrefix(),
        new Order(search, ticker.nanoTime(), bytes),
        (old, _) -> new Order(search, old.sinceNanos, old.firstBytes));
  }

  /**
   * Returns the quota's goal if it is still active or finished no earlier than the given time, or
   * null otherwise.
   */
  @Nullable EvictionGoal goalSince(ByteString prefix, long nanos) {
    Order order = orders.get(prefix);
    if (order != null) {
      return order.search.getGoal();
    }
    Ended last = ended.get(prefix);
    return last != null && last.atNanos - nanos >= 0 ? last.goal : null;
  }

  void cancel(ByteString prefix) {
    orders.remove(prefix);
  }

  void cancelAll() {
    orders.clear();
    ended.clear();
  }

  /**
   * Returns whether the group has been evicting for at least the given time and yet has more bytes
   * than when it began.
   */
  boolean isLosing(ByteString prefix, long bytes, long forNanos) {
    Order order = orders.get(prefix);
    return order != null
        && ticker.nanoTime() - order.sinceNanos >= forNanos
        && bytes > order.firstBytes;
  }

  /** Continues evicting until all goals are reached or a call fails. */
  void resume() {
    if (running || orders.isEmpty()) {
      return;
    }
    running = true;
    Map.Entry<ByteString, Order> first = orders.firstEntry();
    FindVictims search = first.getValue().search;
    orders.putLast(first.getKey(), first.getValue());
    ByteString query = QuotaQuery.newBuilder().setFind(search).build().toByteString();
    var _ =
        QuotaSurvey.resultOf(calls.query(group, query, TIMEOUT_NANOS))
            .thenCompose(found -> evict(search.getGoal(), found))
            .thenAccept(result -> afterStep(search, result));
  }

  private CompletableFuture<Optional<QuotaResult>> evict(
      EvictionGoal goal, Optional<QuotaResult> found) {
    if (found.isEmpty()
        || found.get().getVictimsCount() == 0
        || !orders.containsKey(goal.getPrefix())) {
      return CompletableFuture.completedFuture(found);
    }
    Evict.Builder evict =
        Evict.newBuilder().setGoal(goal).addAllVictims(found.get().getVictimsList());
    ByteString command = QuotaCommand.newBuilder().setEvict(evict).build().toByteString();
    return QuotaSurvey.resultOf(calls.command(group, command, TIMEOUT_NANOS));
  }

  private void afterStep(FindVictims search, Optional<QuotaResult> result) {
    running = false;
    if (result.isEmpty()) {
      return;
    }
    ByteString prefix = search.getGoal().getPrefix();
    Order order = orders.get(prefix);
    if (!result.get().getMore() && order != null && order.search.equals(search)) {
      orders.remove(prefix);
      ended.put(prefix, new Ended(search.getGoal(), ticker.nanoTime()));
    }
    resume();
  }
}
