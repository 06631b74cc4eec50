package dev.flotilla.client;

import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.client.routing.scan.PagedScan;
import dev.flotilla.common.range.KeyInterval;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The transport by which a client's requests reach the cluster: directly to the nodes, or through
 * balancers. Implementations are thread-safe and never block, and their futures always complete
 * normally.
 */
interface ClusterPath extends PagedScan, AutoCloseable {
  /**
   * The controls of a watch that has started. {@code resume} continues the delivery after the
   * listener was not ready for more changes.
   */
  record OpenWatch(Runnable resume, Runnable close) {}

  /** Returns the service for the sharded keys. */
  KvService shardedKeys();

  /** Returns the service for keyspaces (etcd-compatible MVCC stores, each in one Raft group). */
  MvccService keyspaces();

  /** Reads a value of any size. */
  CompletableFuture<KvAnswer> read(KvRequest.Read get, CallOptions options);

  /** Refreshes the groups of {@link #shardedKeys}, and completes with whether that succeeded. */
  CompletableFuture<Boolean> refreshGroups(CallOptions options);

  /**
   * Queries the position of a watch that starts now. Completing the future cancels the query.
   *
   * @param afterLocks whether to wait for the present locks of transactions, whose writes may have
   *     been acknowledged but have no events yet
   */
  CompletableFuture<Outcome<WatchPosition>> currentWatchPosition(
      KeyInterval range, boolean afterLocks, CallOptions options);

  /** Returns the outcome of a {@link #currentWatchPosition} query that has timed out. */
  static Outcome<WatchPosition> positionTimedOut() {
    return new Outcome.NotApplied<>(
        Outcome.Reason.UNAVAILABLE, "not all groups gave their position in time");
  }

  /** Has a delete by prefix authorized and audited. Completes with the rejection, if any. */
  CompletableFuture<Optional<KvAnswer.Failed>> authorizeDeletion(
      KeyInterval prefix, CallOptions options);

  /**
   * Starts a watch.
   *
   * @param awaited a position on reaching which the watch reports its progress at once
   * @param namesOnly whether events lack their values, and also report a new time to live
   */
  OpenWatch watch(
      KeyInterval range,
      WatchPosition from,
      @Nullable WatchPosition awaited,
      boolean namesOnly,
      KeyWatch.Listener listener);

  @Override
  void close();
}
