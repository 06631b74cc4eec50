package dev.flotilla.raft.node;

import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.apply.ApplyEvent;
import dev.flotilla.raft.replica.Replica;
import dev.flotilla.raft.replica.ReplicaContext;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shuts a node down gracefully: refuses new requests, transfers leaderships, finishes requests in
 * flight and flushes the state machines. All steps share one deadline.
 *
 * <p>Leadership is transferred only once, because when all nodes of a group stop together, it must
 * not circulate among them.
 */
final class ShutdownDrain {
  private static final Logger log = LoggerFactory.getLogger(ShutdownDrain.class);

  private enum Stage {
    TRANSFERRING,
    FINISHING,
    FLUSHING,
    DONE
  }

  private final ReplicaContext context;
  private final ApplyEvent.Listener events;
  private final SortedMap<Integer, Replica> replicas;
  private final long deadlineNanos;
  private final List<CompletableFuture<Void>> waiters = new ArrayList<>();
  private Stage stage = Stage.TRANSFERRING;
  private int pendingTransfers;

  ShutdownDrain(
      ReplicaContext context,
      ApplyEvent.Listener events,
      SortedMap<Integer, Replica> replicas,
      long deadlineNanos,
      CompletableFuture<Void> done) {
    this.context = context;
    this.events = events;
    this.replicas = replicas;
    this.deadlineNanos = deadlineNanos;
    waiters.add(done);
    for (Replica replica : replicas.values()) {
      replica.drain();
      if (replica.isLeader()) {
        pendingTransfers++;
        // Target 0 selects the best follower.
        replica.transfers.start(
            0,
            ended -> {
              pendingTransfers--;
              log.info(
                  "{} {}: leadership: {}", context.options.name(), replica.name, ended.reason());
            });
      }
    }
  }

  void addWaiter(CompletableFuture<Void> done) {
    if (stage == Stage.DONE) {
      done.complete(null);
    } else {
      waiters.add(done);
    }
  }

  long deadlineNanos() {
    return stage == Stage.DONE ? Long.MAX_VALUE : deadlineNanos;
  }

  /** Moves to the next stage when possible. Called at the end of each event-loop iteration. */
  void advance() {
    boolean timedOut = context.nowNanos - deadlineNanos >= 0;
    if (stage == Stage.TRANSFERRING && (pendingTransfers == 0 || timedOut)) {
      stage = Stage.FINISHING;
    }
    if (stage == Stage.FINISHING
        && (timedOut || replicas.values().stream().allMatch(Replica::isDrained))) {
      stage = Stage.FLUSHING;
      context.applier.submit(new ApplierWork.Drain(() -> events.onEvent(new ApplyEvent.Drained())));
    }
    if (stage == Stage.FLUSHING && timedOut) {
      log.warn("{}: stopping without having flushed everything", context.options.name());
      finish();
    }
  }

  void onFlushed() {
    if (stage == Stage.FLUSHING) {
      finish();
    }
  }

  /** Ends the wait; also called when the node stops early. */
  void finish() {
    stage = Stage.DONE;
    waiters.forEach(waiter -> waiter.complete(null));
    waiters.clear();
  }
}
