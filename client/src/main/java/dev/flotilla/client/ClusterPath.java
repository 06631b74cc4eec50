package dev.flotilla.client;

import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.client.routing.scan.PagedScan;
import dev.flotilla.range.KeyInterval;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * How requests reach the cluster: directly, or through balancers. Thread-safe and never blocks.
 * Futures always complete normally.
 */
interface ClusterPath extends PagedScan, AutoCloseable {
  /** The controls of a watch that has started. */
  record OpenWatch(Runnable resume, Runnable close) {}

  KvService keys();

  MvccService keyspaces();

  /** Reads a value of any size. */
  CompletableFuture<KvAnswer> read(KvRequest.Read get, CallOptions options);

  /** Completes with whether the groups of {@link #keys} are the current ones. */
  CompletableFuture<Boolean> learnGroups(CallOptions options);

  /** The position of a watch that begins now. Completing the future ends the search. */
  CompletableFuture<Outcome<WatchPosition>> position(KeyInterval range, CallOptions options);

  static Outcome<WatchPosition> noPosition() {
    return new Outcome.NotApplied<>(
        Outcome.Reason.UNAVAILABLE, "not all groups gave their position in time");
  }

  /** Has a delete by prefix authorised and audited. Completes with the refusal, if there is one. */
  CompletableFuture<Optional<KvAnswer.Failed>> beginDeletion(
      KeyInterval prefix, CallOptions options);

  OpenWatch watch(KeyInterval range, WatchPosition from, KeyWatch.Listener listener);

  @Override
  void close();
}
