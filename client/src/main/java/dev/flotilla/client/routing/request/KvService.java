package dev.flotilla.client.routing.request;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.proto.operation.CommandOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The sharded key-value store as seen by the balancer's APIs. Thread-safe and never blocks. Futures
 * always complete normally.
 */
public interface KvService {
  /** Executes a request. The future completes by the deadline or shortly after. */
  CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options);

  /**
   * Starts independent requests together. Each has its own answer, as from {@link #execute}.
   *
   * @param options if these have an identity (a client id and sequence number for deduplication),
   *     the requests use consecutive sequence numbers starting with its number
   * @return the responses, in the order of the requests
   */
  default List<CompletableFuture<KvAnswer>> executeAll(
      List<? extends KvRequest> requests, CallOptions options) {
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>(requests.size());
    for (KvRequest request : requests) {
      answers.add(execute(request, options.withSeqOffset(answers.size())));
    }
    return answers;
  }

  /**
   * Executes a write with the default timeout and no caller-supplied sequence number. Under load it
   * may wait briefly, to be combined with other writes into one Raft command.
   *
   * @param timer records the breakdown of the write's latency
   */
  default CompletableFuture<KvAnswer> executeCombined(KvRequest.Write write, PhaseTimer timer) {
    return execute(write, new CallOptions(0, null, timer));
  }

  /**
   * Returns whether {@link #executeAll} may put several writes with these options into one command.
   */
  default boolean combinesWrites(CallOptions options) {
    return options.identity() == null && layout().level() >= CommandOperation.BATCH.level();
  }

  /**
   * Sends one step (a request of a two-phase commit) of a transaction that is too large for one log
   * entry. The Redis layer coordinates such transactions. Only the implementation that sends
   * directly to the groups' leaders supports this. The default fails, with 0 as the group id and
   * term.
   */
  default CompletableFuture<GroupAnswer> executeStep(StepRequest step, CallOptions options) {
    return CompletableFuture.completedFuture(
        KvAnswer.Failed.notApplied(
            0, 0, KvAnswer.FailureCode.INTERNAL, "this service sends no steps of transactions"));
  }

  /**
   * Returns the newest known layout (the groups, their members and the owner of each slot), without
   * sending a request.
   */
  Layout layout();

  /**
   * Returns whether the layout's feature level (the cluster-wide version that enables new formats)
   * came from the cluster, rather than being the lowest level by default.
   */
  default boolean knowsLevel() {
    return true;
  }

  /** Asks the cluster whether its feature level has risen. Completes within a second. */
  default CompletableFuture<Void> refreshLevel() {
    return CompletableFuture.allOf();
  }

  /**
   * Returns the round-trip time to the farthest node, or 0 within a data centre. Callers use it to
   * extend waits that affect only performance, never correctness.
   */
  default long wanRttNanos() {
    return 0;
  }

  /** Returns the groups of the layout, with their leaders as far as they are known. */
  List<GroupView> groups();

  default SlotTable slots() {
    return layout().slots();
  }
}
