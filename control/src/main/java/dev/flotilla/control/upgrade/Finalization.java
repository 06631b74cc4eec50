package dev.flotilla.control.upgrade;

import dev.flotilla.common.level.Levels;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finalizes a rolling upgrade by raising the format of the nodes' data directories, and then the
 * feature level. An attempt may be repeated after any interruption.
 */
public final class Finalization {
  /** Raises the format version of a node's data directory. */
  @FunctionalInterface
  public interface FormatUpgrader {
    /** Completes in bounded time, with the reason for failure or empty on success. */
    CompletableFuture<Optional<String>> raiseFormat(ClusterView.Node node, int format);
  }

  public sealed interface Result {}

  /** The cluster is at the newest feature level, and already was unless {@code changed}. */
  public record Done(boolean changed) implements Result {}

  /** A precondition was not met, and nothing was changed. */
  public record Refused(List<String> reasons) implements Result {}

  /** The attempt failed partway. The level is unchanged, but some formats may be raised. */
  public record Interrupted(List<String> reasons) implements Result {}

  private final StateStore store;
  private final FormatUpgrader formatUpgrader;

  public Finalization(StateStore store, FormatUpgrader formatUpgrader) {
    this.store = store;
    this.formatUpgrader = formatUpgrader;
  }

  /**
   * Makes one attempt. With {@code force}, proceeds even if balancers of an earlier release are
   * connected. The future fails if the metadata group is unavailable.
   */
  public CompletableFuture<Result> run(UpgradeReport report, boolean force) {
    List<String> obstacles = report.obstacles(force);
    if (report.level() < Levels.NEWEST && !obstacles.isEmpty()) {
      return CompletableFuture.completedFuture(new Refused(obstacles));
    }
    return store.read().thenCompose(state -> raiseLevel(state, report));
  }

  private CompletableFuture<Result> raiseLevel(ClusterState state, UpgradeReport report) {
    if (state.featureLevel() >= Levels.NEWEST) {
      return CompletableFuture.completedFuture(new Done(/* changed= */ false));
    }
    if (state.featureLevel() < Levels.MINIMUM) {
      return CompletableFuture.completedFuture(
          new Refused(List.of("meta is still being upgraded from level " + state.featureLevel())));
    }
    StateChange change = new StateChange(state).put(ClusterState.levelRecord(Levels.NEWEST));
    return raiseFormats(report)
        .thenCompose(failures ->
            failures.isEmpty()
                ? commit(change)
                : CompletableFuture.completedFuture(new Interrupted(failures)));
  }

  /**
   * Raises the format on all group members, and returns the failures. Other nodes raise their
   * format when they learn of the new level.
   */
  private CompletableFuture<List<String>> raiseFormats(UpgradeReport report) {
    List<CompletableFuture<Optional<String>>> calls =
        report.view().nodes().stream()
            .filter(report::isMember)
            .filter(node -> node.status().getFormat() < Levels.NEWEST)
            .map(node ->
                formatUpgrader
                    .raiseFormat(node, Levels.NEWEST)
                    .thenApply(failure -> failure.map(why -> node.name() + ": " + why)))
            .toList();
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> calls.stream().flatMap(call -> call.join().stream()).toList());
  }

  private CompletableFuture<Result> commit(StateChange change) {
    return store
        .commit(change)
        .thenApply(revision ->
            revision.isPresent()
                ? new Done(/* changed= */ true)
                : new Interrupted(List.of("meta was changed at the same time")));
  }
}
