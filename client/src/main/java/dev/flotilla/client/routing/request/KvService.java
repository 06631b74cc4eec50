package dev.flotilla.client.routing.request;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.proto.operation.CommandOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The database as seen by the balancer's APIs. Thread-safe and never blocks. Futures always
 * complete normally.
 */
public interface KvService {
  /** Completes by the deadline or shortly after. */
  CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options);

  /**
   * Starts independent requests together. Each has its own answer, as from {@link #execute}.
   *
   * @param options with an identity, the requests take its number and the following ones
   * @return in the order of the requests
   */
  default List<CompletableFuture<KvAnswer>> executeAll(
      List<? extends KvRequest> requests, CallOptions options) {
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>(requests.size());
    for (KvRequest request : requests) {
      answers.add(execute(request, options.numbered(answers.size())));
    }
    return answers;
  }

  /**
   * Executes a write with the default timeout and no identity of the caller. Under load it may wait
   * briefly, and share a command with the writes of other callers.
   */
  default CompletableFuture<KvAnswer> executeCombined(KvRequest.Write write, PartTimer timer) {
    return execute(write, new CallOptions(0, null, timer));
  }

  /** Whether {@link #executeAll} may put several writes with these options into one command. */
  default boolean combinesWrites(CallOptions options) {
    return options.identity() == null && layout().level() >= CommandOperation.BATCH.level();
  }

  /** Sends one step of a large transaction, which the caller coordinates. Only a router can. */
  default CompletableFuture<GroupAnswer> executeStep(StepRequest step, CallOptions options) {
    return CompletableFuture.completedFuture(
        KvAnswer.Failed.notApplied(
            0, 0, KvAnswer.FailureCode.INTERNAL, "this service sends no steps of transactions"));
  }

  /** The newest known layout. Sends no requests. */
  Layout layout();

  /** Whether the level in the layout is the cluster's, and not the lowest for lack of an answer. */
  default boolean knowsLevel() {
    return true;
  }

  /** Asks the cluster whether its level has risen. Completes within a second. */
  default CompletableFuture<Void> refreshLevel() {
    return CompletableFuture.allOf();
  }

  /**
   * The round trip to the farthest node, by which waits grow that only serve speed. It is 0 within
   * a data centre.
   */
  default long distanceNanos() {
    return 0;
  }

  /** The groups of the layout, with their leaders as far as they are known. */
  List<GroupView> groups();

  default SlotTable slots() {
    return layout().slots();
  }
}
