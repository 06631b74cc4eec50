package dev.flotilla.client.routing.call;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.BatchRequest;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.LevelCheck;
import dev.flotilla.client.routing.request.SlotRequest;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests that start together. The writes to each group are combined in order into {@link
 * BatchRequest}s. Other requests, and writes that the cluster's feature level does not allow, go to
 * the router individually.
 *
 * <p>A write is resent individually, with a new sequence number, only when its batch has certainly
 * not applied it and never will: the batch skipped the write, or was rejected as a whole. An
 * individual write is routed by its own slot, waits for a lock on its key, and gets its own error.
 * If the outcome of a batch is unknown, so is that of each write.
 */
final class BatchCall {
  /**
   * The limit on a batch's writes, small enough that replication and the state machine work on
   * different batches concurrently.
   */
  static final int MAX_WRITES = 256;

  /** The same for background work, of which a step should take about two milliseconds. */
  static final int MAX_BACKGROUND_WRITES = 64;

  /** The limit on a batch's keys and values. A larger write is sent individually. */
  static final int MAX_BYTES = 64 << 10;

  private final Router router;

  private final CallOptions options;
  private final long startNanos;

  BatchCall(Router router, CallOptions options, long startNanos) {
    this.router = router;
    this.options = options;
    this.startNanos = startNanos;
  }

  List<CompletableFuture<KvAnswer>> start(List<? extends KvRequest> requests) {
    Layout layout = router.layout();
    SlotTable slots = layout.slots();
    Map<Integer, GroupBatch> open = new LinkedHashMap<>();
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>(requests.size());
    for (KvRequest request : requests) {
      if (!(request instanceof KvRequest.Write write) || !LevelCheck.allows(layout, write)) {
        answers.add(router.execute(request, remainingTime()));
        continue;
      }
      int slot = Slots.of(write.key());
      int group = slots.groupOf(slot);
      GroupBatch batch = open.get(group);
      if (batch == null || !batch.canAdd(write)) {
        if (batch != null) {
          batch.send();
        }
        batch = new GroupBatch();
        open.put(group, batch);
      }
      answers.add(batch.add(write, slot));
    }
    open.values().forEach(GroupBatch::send);
    return answers;
  }

  private CallOptions remainingTime() {
    return options.remainingAfter(router.now() - startNanos);
  }

  static int sizeOf(KvRequest.Write write) {
    return write.operation().bytes(write.message());
  }

  /** Returns whether the writes of a batch with this failure may succeed individually. */
  private static boolean isWorthSplitting(KvAnswer.Failed failed) {
    return failed.outcome() == OutcomeCode.NOT_APPLIED
        && switch (failed.code()) {
          // A full disk is reported as UNAVAILABLE, and still accepts deletes that are sent alone.
          case WRONG_SHARD, SLOT_MOVING, TOO_LARGE, BAD_REQUEST, UNAVAILABLE -> true;
          default -> false;
        };
  }

  /** Writes to one group that share a command. */
  private final class GroupBatch {
    private final List<KvRequest.Write> writes = new ArrayList<>();
    private final List<CompletableFuture<KvAnswer>> answers = new ArrayList<>();
    private int bytes;

    /**
     * The lowest slot of the writes. The group stores the batch's results in this slot to
     * deduplicate retries, and frees them when this client sends another command to the slot.
     * Batches often have the same lowest slot, so this choice frees the results soon.
     */
    private int lowestSlot = Slots.COUNT;

    boolean canAdd(KvRequest.Write write) {
      return write.combinable()
          && writes.getFirst().combinable()
          && write.background() == writes.getFirst().background()
          && writes.size() < (write.background() == null ? MAX_WRITES : MAX_BACKGROUND_WRITES)
          && (long) bytes + sizeOf(write) <= MAX_BYTES;
    }

    CompletableFuture<KvAnswer> add(KvRequest.Write write, int slot) {
      writes.add(write);
      answers.add(new CompletableFuture<>());
      bytes += sizeOf(write);
      lowestSlot = Math.min(lowestSlot, slot);
      return answers.getLast();
    }

    void send() {
      if (writes.size() == 1) {
        sendIndividually(0, writes.getFirst());
        return;
      }
      var unused =
          router
              .execute(new BatchRequest(writes, lowestSlot, bytes), remainingTime())
              .thenAccept(this::onResponse);
    }

    private void sendIndividually(int index, KvRequest.Write write) {
      var unused = router.execute(write, remainingTime()).thenAccept(answers.get(index)::complete);
    }

    private void onResponse(GroupAnswer answer) {
      long tookNanos = router.now() - startNanos;
      @Nullable KvAnswer[] decided = new KvAnswer[writes.size()];
      try {
        for (int i = 0; i < decided.length; i++) {
          decided[i] = answerOf(i, answer, tookNanos < options.timeoutNanos());
          if (decided[i] == null) {
            // The batch has already waited for the time of all its writes, so they name no kind.
            sendIndividually(i, new KvRequest.Write(writes.get(i).message()));
          }
        }
        for (int i = 0; i < decided.length; i++) {
          KvAnswer result = decided[i];
          if (result != null) {
            // Report each write to the router's metrics, as if it had been sent individually.
            router.events.finished(writes.get(i).op(), result, tookNanos);
          }
        }
      } finally {
        // Completes in reverse order, so that a caller that waits in order is woken only once.
        for (int i = decided.length - 1; i >= 0; i--) {
          KvAnswer result = decided[i];
          if (result != null) {
            answers.get(i).complete(result);
          }
        }
      }
    }

    /** Returns the response to one write, or null if the write must be resent individually. */
    private @Nullable KvAnswer answerOf(int write, GroupAnswer answer, boolean hasTime) {
      if (answer instanceof KvAnswer.Failed failed) {
        return hasTime && isWorthSplitting(failed) ? null : failed;
      }
      CommandResult result = ((BatchRequest.Results) answer).results().get(write);
      // A group skips a write that is invalid, or whose slot it does not serve.
      return result.getStatus() == Status.STATUS_SKIPPED
          ? null
          : SlotRequest.decodeCommand(answer.group(), answer.term(), result);
    }
  }
}
