package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.SlotRun;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lists a range of keys slot by slot, and thus unordered, with several pages in flight. Each
 * request scans a run: a list of slots that belong to one group.
 */
final class SlotPages {
  private static final int SLOTS_PER_RUN = 256;
  private static final int PAGES_IN_FLIGHT = 3;

  private record PendingPage(SlotRun run, CompletableFuture<KvAnswer> page) {}

  private final StoreConnection cluster;
  private final KeyInterval range;
  private final BitSet unrequestedSlots = new BitSet();
  private final Queue<PendingPage> inFlight = new ArrayDeque<>();

  SlotPages(StoreConnection cluster, KeyInterval range) {
    this.cluster = cluster;
    this.range = range;
    unrequestedSlots.set(0, Slots.COUNT);
    sendNewRuns();
  }

  /** Returns whether the first responses show that the cluster can scan by slot, unlike 0.5. */
  boolean isSupported() {
    return inFlight.stream()
        .allMatch(
            pending -> pending.page().join() instanceof KvAnswer.Keys page && page.next() != null);
  }

  /** Returns the next page or a failure, or null at the end. */
  @Nullable KvAnswer next() {
    PendingPage pending = inFlight.poll();
    if (pending == null) {
      return null;
    }
    KvAnswer answer = pending.page().join();
    if (answer instanceof KvAnswer.Keys page) {
      // The cursor has two bytes that count the completed slots, followed by the key at which the
      // next slot resumes.
      ByteString next = Objects.requireNonNull(page.next());
      List<Integer> remainingSlots =
          pending
              .run()
              .getSlotsList()
              .subList(next.asReadOnlyByteBuffer().getShort(), pending.run().getSlotsCount());
      if (!remainingSlots.isEmpty()) {
        send(remainingSlots, next.substring(Short.BYTES));
      }
      sendNewRuns();
    }
    return answer;
  }

  private void sendNewRuns() {
    while (inFlight.size() < PAGES_IN_FLIGHT && !unrequestedSlots.isEmpty()) {
      int group = cluster.groupOfSlot(unrequestedSlots.nextSetBit(0));
      List<Integer> slots =
          unrequestedSlots.stream()
              .filter(slot -> cluster.groupOfSlot(slot) == group)
              .limit(SLOTS_PER_RUN)
              .boxed()
              .toList();
      slots.forEach(unrequestedSlots::clear);
      if (!slots.isEmpty()) { // The list can be empty if the slot table has just changed.
        send(slots, ByteString.EMPTY);
      }
    }
  }

  private void send(List<Integer> slots, ByteString resumeKey) {
    SlotRun run = SlotRun.newBuilder().addAllSlots(slots).setResumeKey(resumeKey).build();
    inFlight.add(new PendingPage(run, cluster.send(KvRequest.Scan.ofSlots(range, run))));
  }
}
