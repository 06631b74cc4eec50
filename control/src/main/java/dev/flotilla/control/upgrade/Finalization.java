package dev.flotilla.control.upgrade;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.Genesis;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.level.Levels;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One attempt to finalize an upgrade. It may be repeated after any interruption. */
public final class Finalization {
  /** Raises the format of a node's folder. */
  @FunctionalInterface
  public interface Folders {
    /** Completes in bounded time, with the reason if it failed. */
    CompletableFuture<Optional<String>> raiseFormat(ClusterView.Node node, int format);
  }

  public sealed interface Result {}

  /**
   * @param changed false if the cluster had the newest level before
   */
  public record Done(boolean changed) implements Result {}

  /** Nothing was changed. */
  public record Refused(List<String> reasons) implements Result {}

  /** Some folders may have the new format, but the level is the old one. */
  public record Interrupted(List<String> reasons) implements Result {}

  private final StateStore store;
  private final Folders folders;
  private final Genesis genesis;

  /**
   * @param genesis what the cluster file says; release 0.1 kept no weights in {@code meta}
   */
  public Finalization(StateStore store, Folders folders, Genesis genesis) {
    this.store = store;
    this.folders = folders;
    this.genesis = genesis;
  }

  /**
   * @param force whether balancers of an earlier release may be connected
   * @return fails when {@code meta} does not answer
   */
  public CompletableFuture<Result> run(UpgradeReport report, boolean force) {
    List<String> obstacles = report.obstacles(force);
    if (report.level() < Levels.NEWEST && !obstacles.isEmpty()) {
      return CompletableFuture.completedFuture(new Refused(obstacles));
    }
    return store.read().thenCompose(state -> raise(state, report));
  }

  private CompletableFuture<Result> raise(ClusterState state, UpgradeReport report) {
    if (state.level() >= Levels.NEWEST) {
      return CompletableFuture.completedFuture(new Done(false));
    }
    StateChange change;
    try {
      change = genesis.upgrade(state);
    } catch (IllegalArgumentException e) {
      return CompletableFuture.completedFuture(
          new Refused(List.of(String.valueOf(e.getMessage()))));
    }
    return raiseFormats(report)
        .thenCompose(failures ->
            failures.isEmpty()
                ? commit(change)
                : CompletableFuture.completedFuture(new Interrupted(failures)));
  }

  /** Other nodes than members raise their format when they learn the level. */
  private CompletableFuture<List<String>> raiseFormats(UpgradeReport report) {
    List<CompletableFuture<Optional<String>>> calls =
        report.view().nodes().stream()
            .filter(report::isMember)
            .filter(node -> node.status().getFormat() < Levels.NEWEST)
            .map(node ->
                folders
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
                ? new Done(true)
                : new Interrupted(List.of("meta was changed at the same time")));
  }
}
