package dev.flotilla.control.state;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.client.meta.MetaStore;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Reads and changes the {@link ClusterState}. Futures fail with a {@link MetaException}. */
public interface StateStore {
  /** Reads the current state linearizably. */
  CompletableFuture<ClusterState> read();

  /**
   * Commits a change atomically. Completes with the new revision, or empty if a record that the
   * change depends on was modified and nothing was written.
   */
  CompletableFuture<OptionalLong> commit(StateChange change);

  static StateStore backedBy(MetaStore meta) {
    return new StateStore() {
      @Override
      public CompletableFuture<ClusterState> read() {
        return meta.getAll(StateKeys.PREFIX)
            .thenApply(copy ->
                ClusterState.of(copy)
                    .orElseThrow(() ->
                        new MetaException(
                            /* outcomeUnknown= */ false, "the cluster is not initialised yet")));
      }

      @Override
      public CompletableFuture<OptionalLong> commit(StateChange change) {
        return meta.commit(change.toTransaction());
      }
    };
  }
}
