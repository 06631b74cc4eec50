package dev.flotilla.transfer.cluster;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.RaiseRevisions;
import dev.flotilla.transfer.CopyReport;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Raises the revisions of all slots for an import, so that fencing tokens go on rising. */
final class SlotRevisions {
  private static final int SLOTS_PER_REQUEST = 1_024;

  private SlotRevisions() {}

  /** Each round asks, for each run of slots, the group of the first one that is left. */
  static void raise(StoreConnection cluster, long revision, CopyReport report) {
    BitSet raised = new BitSet();
    while (raised.cardinality() < Slots.COUNT) {
      List<CompletableFuture<KvAnswer>> round = new ArrayList<>();
      for (int from = raised.nextClearBit(0);
          from < Slots.COUNT;
          from = raised.nextClearBit(from + SLOTS_PER_REQUEST)) {
        RaiseRevisions.Builder raise =
            RaiseRevisions.newBuilder()
                .setRevision(revision)
                .setFrom(from)
                .setTo(Math.min(Slots.COUNT, from + SLOTS_PER_REQUEST));
        round.add(cluster.send(new KvRequest.RevisionRaise(raise.build())));
      }
      for (CompletableFuture<KvAnswer> sent : round) {
        if (!(sent.join() instanceof KvAnswer.Committed done)) {
          report.omit(
              "the revision that keeps fencing tokens rising", Refusals.reason(sent.join()));
          return;
        }
        raised.or(BitSet.valueOf(done.results().getFirst().getValue().toByteArray()));
      }
    }
  }
}
