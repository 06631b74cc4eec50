package dev.flotilla.control.state;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.client.meta.MetaStore;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and changes the cluster state (the records of its nodes, groups and slots), which a
 * dedicated Raft group, the metadata group, stores. Futures fail with a {@link MetaException}.
 */
public interface StateStore {
  /** Reads the current state linearizably. */
  CompletableFuture<ClusterState> read();

  /**
   * Commits a change atomically.
   *
   * @return the new revision, or empty if a record that the change depends on was modified and
   *     nothing was written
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
