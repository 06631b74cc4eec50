package dev.flotilla.control.operations;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.quota.QuotaReport;
import dev.flotilla.control.quota.QuotaUsageCollector;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Quota;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The administrative operations on groups, nodes, quotas and the planner (the component that places
 * replicas and leaders). A change completes once the desired state is stored, and {@link #overview}
 * shows its progress. Every change is safe to retry. Futures fail with {@link RefusedChange}, or
 * with {@link MetaException} if the metadata group is unavailable. Thread-safe.
 */
public final class ClusterOperations {
  /** The limit on conflicting attempts is high, because many nodes may register at once. */
  private static final int MAX_ATTEMPTS = 32;

  private final StateStore store;
  private final NodeCalls nodes;
  private final LongSupplier wallMillis;

  public ClusterOperations(StateStore store, NodeCalls nodes, LongSupplier wallMillis) {
    this.store = store;
    this.nodes = nodes;
    this.wallMillis = wallMillis;
  }

  public CompletableFuture<Overview> overview() {
    return store
        .read()
        .thenCompose(state ->
            NodeReports.poll(state, nodes)
                .thenApply(reports -> Overview.of(state, reports, wallMillis.getAsLong())));
  }

  /** Adds a group, or cancels the removal of a group with that name. */
  public CompletableFuture<ChangeResult> addGroup(NewGroup group, ChangeOptions options) {
    return changeGroups(options, changes -> changes.add(group));
  }

  /**
   * Removes a group after migrating its slots. {@code deleteData} allows removing an {@code mvcc}
   * group, whose keys cannot be migrated and are deleted.
   */
  public CompletableFuture<ChangeResult> removeGroup(
      String name, boolean deleteData, ChangeOptions options) {
    return changeGroups(options, changes -> changes.remove(name, deleteData));
  }

  /** Sets the group's weight, which determines its share of the slots. */
  public CompletableFuture<ChangeResult> setWeight(String name, int weight, ChangeOptions options) {
    return changeGroups(options, changes -> changes.setWeight(name, weight));
  }

  /** Moves the node's replicas to others, and then removes it. */
  public CompletableFuture<ChangeResult> removeNode(String name, ChangeOptions options) {
    return change(options, (state, reports) -> new NodeChanges(state).remove(name, reports));
  }

  /**
   * Pauses a node for maintenance. The node gives up its leaderships, and its replicas are not
   * replaced while it is down.
   */
  public CompletableFuture<ChangeResult> pauseNode(String name, ChangeOptions options) {
    return change(options, (state, _) -> new NodeChanges(state).pause(name));
  }

  /** Ends a node's pause, or cancels its removal. */
  public CompletableFuture<ChangeResult> resumeNode(String name, ChangeOptions options) {
    return change(options, (state, _) -> new NodeChanges(state).resume(name));
  }

  /** Returns the planner's running and waiting steps, and its settings. */
  public CompletableFuture<PlacementReport> placement() {
    return store
        .read()
        .thenApply(ClusterOperations::requireFeatureLevel)
        .thenCompose(
            // Nothing was changed, so the result is empty.
            state ->
                report(
                    state,
                    new ChangeResult(
                        "",
                        /* dryRun= */ false,
                        /* changed= */ false,
                        /* slots= */ 0,
                        /* bytes= */ 0,
                        /* seconds= */ 0,
                        List.of())));
  }

  public CompletableFuture<PlacementReport> pausePlacement(boolean paused, boolean dryRun) {
    return changePlacement(dryRun, changes -> changes.pause(paused));
  }

  /** Changes the planner's settings, given by name and in the text form that operators enter. */
  public CompletableFuture<PlacementReport> setPlacement(
      Map<String, String> settings, boolean dryRun) {
    return changePlacement(dryRun, changes -> changes.set(settings));
  }

  /** Pins or unpins a group. A pinned group's replicas move only off dead or draining nodes. */
  public CompletableFuture<PlacementReport> pinGroup(String name, boolean pinned, boolean dryRun) {
    return changePlacement(dryRun, changes -> changes.pin(name, pinned));
  }

  private CompletableFuture<PlacementReport> changePlacement(
      boolean dryRun, Function<PlacementChanges, PreparedChange> prepare) {
    return commitWithRetries(
            1,
            dryRun,
            state -> CompletableFuture.completedFuture(prepare.apply(new PlacementChanges(state))))
        .thenCompose(prepared -> report(prepared.change().result(), prepared.result(dryRun)));
  }

  private CompletableFuture<PlacementReport> report(ClusterState state, ChangeResult change) {
    return NodeReports.poll(state, nodes)
        .thenApply(reports -> PlacementReport.of(state, reports, wallMillis.getAsLong(), change));
  }

  /** Returns the quotas with their current usage. */
  public CompletableFuture<QuotaReport> quotas(QuotaUsageCollector usageCollector) {
    return store
        .read()
        .thenCompose(usageCollector::fetch)
        .thenApply(
            quotas -> new QuotaReport("", /* dryRun= */ false, /* changed= */ false, quotas));
  }

  /** Adds a quota, or replaces the quota that has the same key prefix. */
  public CompletableFuture<QuotaReport> setQuota(
      Quota quota, boolean dryRun, QuotaUsageCollector usageCollector) {
    return changeQuotas(dryRun, usageCollector, changes -> changes.set(quota));
  }

  public CompletableFuture<QuotaReport> removeQuota(
      ByteString prefix, boolean dryRun, QuotaUsageCollector usageCollector) {
    return changeQuotas(dryRun, usageCollector, changes -> changes.remove(prefix));
  }

  private CompletableFuture<QuotaReport> changeQuotas(
      boolean dryRun,
      QuotaUsageCollector usageCollector,
      Function<QuotaChanges, PreparedChange> prepare) {
    return commitWithRetries(
            1,
            dryRun,
            state -> CompletableFuture.completedFuture(prepare.apply(new QuotaChanges(state))))
        .thenCompose(prepared -> {
          ChangeResult change = prepared.result(dryRun);
          return usageCollector
              .fetch(prepared.change().result())
              .thenApply(all -> new QuotaReport(change.summary(), dryRun, change.changed(), all));
        });
  }

  public CompletableFuture<LimitsReport> limits() {
    return store
        .read()
        .thenApply(state ->
            LimitsReport.of(
                requireFeatureLevel(state), "", /* dryRun= */ false, /* changed= */ false));
  }

  /** Requests a higher maximum value size, which is in effect once {@link #limits} reports it. */
  public CompletableFuture<LimitsReport> raiseValueLimit(long bytes, boolean dryRun) {
    return commitWithRetries(
            1, dryRun, state -> CompletableFuture.completedFuture(LimitChanges.raise(state, bytes)))
        .thenApply(prepared ->
            LimitsReport.of(
                prepared.change().result(),
                prepared.summary(),
                dryRun,
                prepared.result(dryRun).changed()));
  }

  /** Registers a node that has started. Nothing is written if its record is already up to date. */
  public CompletableFuture<Void> register(NodeSpec node) {
    return commitWithRetries(
            1,
            /* dryRun= */ false,
            state ->
                CompletableFuture.completedFuture(
                    // A registration has no summary, and migrates no slots, bytes or replicas.
                    new PreparedChange(new NodeChanges(state).register(node), "", 0, 0, List.of())))
        .thenAccept(_ -> {});
  }

  private CompletableFuture<ChangeResult> changeGroups(
      ChangeOptions options, Function<GroupChanges, PreparedChange> prepare) {
    return change(
        options,
        (state, reports) ->
            prepare.apply(new GroupChanges(state, reports, wallMillis.getAsLong())));
  }

  private CompletableFuture<ChangeResult> change(
      ChangeOptions options, BiFunction<ClusterState, NodeReports, PreparedChange> prepare) {
    return commitWithRetries(
            1,
            options.dryRun(),
            state ->
                NodeReports.poll(state, nodes).thenApply(reports -> prepare.apply(state, reports)))
        .thenApply(prepared -> prepared.result(options.dryRun()));
  }

  /**
   * Computes a change from the current state and commits it, retrying on conflict. A dry run skips
   * the commit.
   */
  private CompletableFuture<PreparedChange> commitWithRetries(
      int attempt,
      boolean dryRun,
      Function<ClusterState, CompletableFuture<PreparedChange>> prepare) {
    return store
        .read()
        .thenCompose(state -> prepare.apply(requireFeatureLevel(state)))
        .thenCompose(prepared -> {
          if (dryRun || prepared.change().isEmpty()) {
            return CompletableFuture.completedFuture(prepared);
          }
          return store
              .commit(prepared.change())
              .thenCompose(revision -> {
                if (revision.isPresent()) {
                  return CompletableFuture.completedFuture(prepared);
                }
                if (attempt == MAX_ATTEMPTS) {
                  throw new MetaException(
                      /* outcomeUnknown= */ false, "other changes keep coming between; try again");
                }
                return commitWithRetries(attempt + 1, /* dryRun= */ false, prepare);
              });
        });
  }

  /** Rejects an operation on old data, whose level the nodes have yet to raise. */
  private static ClusterState requireFeatureLevel(ClusterState state) {
    if (state.featureLevel() < Levels.MINIMUM) {
      throw RefusedChange.conflict(Levels.belowMinimum(state.featureLevel()));
    }
    return state;
  }
}
