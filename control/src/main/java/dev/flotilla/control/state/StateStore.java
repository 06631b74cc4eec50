package dev.flotilla.control.state;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.client.meta.MetaStore;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Reads and changes the cluster's state. Futures fail with a {@link MetaException}. */
public interface StateStore {
  /** Reads linearizably. */
  CompletableFuture<ClusterState> read();

  /**
   * @return the new revision; empty when a record had changed, and nothing was written
   */
  CompletableFuture<OptionalLong> commit(StateChange change);

  static StateStore in(MetaStore meta) {
    return new StateStore() {
      @Override
      public CompletableFuture<ClusterState> read() {
        return meta.getAll(StateKeys.PREFIX)
            .thenApply(copy ->
                ClusterState.of(copy)
                    .orElseThrow(
                        () -> new MetaException(false, "the cluster is not initialised yet")));
      }

      @Override
      public CompletableFuture<OptionalLong> commit(StateChange change) {
        return meta.commit(change.toTransaction());
      }
    };
  }
}
