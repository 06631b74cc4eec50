package dev.flotilla.control.operations;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.quota.QuotaReport;
import dev.flotilla.control.quota.QuotaSurvey;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.level.Levels;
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
  /**
   * The maximum number of attempts at a change that conflicts with concurrent changes. The limit is
   * high because many nodes may register at the same time.
   */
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
            NodeReports.ask(state, nodes)
                .thenApply(reports -> Overview.of(state, reports, wallMillis.getAsLong())));
  }

  /** Adds a group, or cancels the removal of a group with that name. */
  public CompletableFuture<ChangeResult> addGroup(NewGroup group, ChangeOptions options) {
    return changeGroups(options, changes -> changes.add(group));
  }

  /**
   * Removes a group after migrating its slots to the other groups.
   *
   * @param deleteData whether to allow removing an {@code mvcc} (etcd-compatible) group, whose keys
   *     cannot be migrated and are deleted
   */
  public CompletableFuture<ChangeResult> removeGroup(
      String name, boolean deleteData, ChangeOptions options) {
    return changeGroups(options, changes -> changes.remove(name, deleteData));
  }

  public CompletableFuture<ChangeResult> setWeight(String name, int weight, ChangeOptions options) {
    return changeGroups(options, changes -> changes.weigh(name, weight));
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
    return change(options, (state, _) -> new NodeChanges(requirePlanner(state)).pause(name));
  }

  /** Ends a node's pause, or cancels its removal. */
  public CompletableFuture<ChangeResult> resumeNode(String name, ChangeOptions options) {
    return change(options, (state, _) -> new NodeChanges(state).resume(name));
  }

  /** Returns the planner's running and waiting steps, and its settings. */
  public CompletableFuture<PlacementReport> placement() {
    return store
        .read()
        .thenApply(ClusterOperations::requireLevel)
        .thenCompose(
            state -> report(state, new ChangeResult("", false, false, 0, 0, 0, List.of())));
  }

  public CompletableFuture<PlacementReport> pausePlacement(boolean paused, boolean dryRun) {
    return changePlacement(dryRun, changes -> changes.pause(paused));
  }

  /**
   * Changes the planner's settings.
   *
   * @param settings the values by setting name, in the text form that operators enter
   */
  public CompletableFuture<PlacementReport> setPlacement(
      Map<String, String> settings, boolean dryRun) {
    return changePlacement(dryRun, changes -> changes.set(settings));
  }

  public CompletableFuture<PlacementReport> pinGroup(String name, boolean pinned, boolean dryRun) {
    return changePlacement(dryRun, changes -> changes.pin(name, pinned));
  }

  private CompletableFuture<PlacementReport> changePlacement(
      boolean dryRun, Function<PlacementChanges, Decision> decide) {
    return decided(
            1,
            dryRun,
            state ->
                CompletableFuture.completedFuture(
                    decide.apply(new PlacementChanges(requirePlanner(state)))))
        .thenCompose(decision -> report(decision.change().result(), decision.result(dryRun)));
  }

  private CompletableFuture<PlacementReport> report(ClusterState state, ChangeResult change) {
    return NodeReports.ask(state, nodes)
        .thenApply(reports -> PlacementReport.of(state, reports, wallMillis.getAsLong(), change));
  }

  /** Returns the quotas with their current usage. */
  public CompletableFuture<QuotaReport> quotas(QuotaSurvey survey) {
    return store
        .read()
        .thenCompose(survey::fetch)
        .thenApply(quotas -> new QuotaReport("", false, false, quotas));
  }

  /** Adds a quota, or replaces the quota that has the same key prefix. */
  public CompletableFuture<QuotaReport> setQuota(Quota quota, boolean dryRun, QuotaSurvey survey) {
    return changeQuotas(dryRun, survey, changes -> changes.set(quota));
  }

  public CompletableFuture<QuotaReport> removeQuota(
      ByteString prefix, boolean dryRun, QuotaSurvey survey) {
    return changeQuotas(dryRun, survey, changes -> changes.remove(prefix));
  }

  private CompletableFuture<QuotaReport> changeQuotas(
      boolean dryRun, QuotaSurvey survey, Function<QuotaChanges, Decision> decide) {
    return decided(
            1,
            dryRun,
            state -> CompletableFuture.completedFuture(decide.apply(new QuotaChanges(state))))
        .thenCompose(decision -> {
          ChangeResult change = decision.result(dryRun);
          return survey
              .fetch(decision.change().result())
              .thenApply(all -> new QuotaReport(change.summary(), dryRun, change.changed(), all));
        });
  }

  public CompletableFuture<LimitsReport> limits() {
    return store.read().thenApply(state -> LimitsReport.of(requireLevel(state), "", false, false));
  }

  /**
   * Requests a higher maximum value size. The new limit is in effect once {@link #limits} reports
   * it.
   */
  public CompletableFuture<LimitsReport> raiseValueLimit(long bytes, boolean dryRun) {
    return decided(
            1, dryRun, state -> CompletableFuture.completedFuture(LimitChanges.raise(state, bytes)))
        .thenApply(decision ->
            LimitsReport.of(
                decision.change().result(),
                decision.summary(),
                dryRun,
                decision.result(dryRun).changed()));
  }

  /** Registers a node that has started. Nothing is written if its record is already up to date. */
  public CompletableFuture<Void> register(NodeSpec node) {
    return decided(
            1,
            false,
            state ->
                CompletableFuture.completedFuture(
                    new Decision(new NodeChanges(state).register(node), "", 0, 0, List.of())))
        .thenAccept(_ -> {});
  }

  private CompletableFuture<ChangeResult> changeGroups(
      ChangeOptions options, Function<GroupChanges, Decision> decide) {
    return change(
        options,
        (state, reports) ->
            decide.apply(new GroupChanges(state, reports, options, wallMillis.getAsLong())));
  }

  private CompletableFuture<ChangeResult> change(
      ChangeOptions options, BiFunction<ClusterState, NodeReports, Decision> decide) {
    return decided(
            1,
            options.dryRun(),
            state ->
                NodeReports.ask(state, nodes).thenApply(reports -> decide.apply(state, reports)))
        .thenApply(decision -> decision.result(options.dryRun()));
  }

  /**
   * Computes a change from the current state and commits it, retrying on conflict. A dry run skips
   * the commit.
   */
  private CompletableFuture<Decision> decided(
      int number, boolean dryRun, Function<ClusterState, CompletableFuture<Decision>> decide) {
    return store
        .read()
        .thenCompose(state -> decide.apply(requireLevel(state)))
        .thenCompose(decision -> {
          if (dryRun || decision.change().isEmpty()) {
            return CompletableFuture.completedFuture(decision);
          }
          return store
              .commit(decision.change())
              .thenCompose(revision -> {
                if (revision.isPresent()) {
                  return CompletableFuture.completedFuture(decision);
                }
                if (number == MAX_ATTEMPTS) {
                  throw new MetaException(false, "other changes keep coming between; try again");
                }
                return decided(number + 1, false, decide);
              });
        });
  }

  private static ClusterState requirePlanner(ClusterState state) {
    if (state.level() < Levels.V0_3) {
      throw RefusedChange.conflict(
          "The cluster can still go back to 0.2, so it repairs and balances nothing by itself. Once"
              + " all processes are upgraded, run flotilla upgrade finalize.");
    }
    return state;
  }

  /**
   * Rejects the operation unless the feature level (the cluster-wide version) is at least that of
   * release 0.2.
   */
  private static ClusterState requireLevel(ClusterState state) {
    if (state.level() < Levels.V0_2) {
      throw RefusedChange.conflict(
          "The cluster can still go back to 0.1, which cannot follow this change. Once all"
              + " processes are upgraded, run flotilla upgrade finalize.");
    }
    return state;
  }
}
