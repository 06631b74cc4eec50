package dev.flotilla.client.routing.request;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.liveness.Liveness;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The sharded key-value store as seen by the balancer's APIs. Thread-safe and never blocks. Futures
 * always complete normally.
 */
public interface KvService {
  /** Executes a request. The future completes by the deadline or shortly after. */
  CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options);

  /**
   * Starts independent requests together, and returns their answers in order. If the options have
   * an identity, the requests use consecutive sequence numbers starting with its number.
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
   * Executes a write that may wait briefly under load, to be combined with others into one Raft
   * command. Writes with the default timeout are combined only with each other. Any other timeout
   * may grow by up to a second. The write also fails, without effect, if the retry policy of one
   * that it was combined with gives up.
   *
   * @param sender sends the waiting writes; those that arrive before it runs join them
   */
  default CompletableFuture<KvAnswer> executeCombined(
      KvRequest.Write write, CallOptions options, Consumer<Runnable> sender) {
    return execute(write, options);
  }

  /** Returns whether {@link #executeAll} may put several such writes into one command. */
  default boolean combinesWrites(CallOptions options) {
    return options.identity() == null;
  }

  /**
   * Sends one step of a transaction that is too large for one log entry, which the Redis layer
   * coordinates. Only the implementation that sends directly to the leaders supports this.
   */
  default CompletableFuture<GroupAnswer> executeStep(StepRequest step, CallOptions options) {
    return CompletableFuture.completedFuture(
        KvAnswer.Failed.notApplied(
            0, 0, KvAnswer.FailureCode.INTERNAL, "this service sends no steps of transactions"));
  }

  /** Returns the newest known layout, without sending a request. */
  Layout layout();

  /** Returns whether the layout's feature level came from the cluster. */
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

  /** Returns whether each group answers. By default, all are always live. */
  default Liveness liveness() {
    return new Liveness(() -> 0);
  }

  /** Returns the groups of the layout, with their leaders as far as they are known. */
  List<GroupView> groups();

  default SlotTable slots() {
    return layout().slots();
  }
}
