package dev.flotilla.redis.lane;

import dev.flotilla.redis.runtime.Handover;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/** Runs the large jobs of a balancer one at a time, because each may take half of its heap. */
final class LargeJobQueue {
  private final LaneContext context;

  /** The first is running. Each holds its connection, so the connections limit their number. */
  private final Deque<LaneBatch> batches = new ArrayDeque<>();

  LargeJobQueue(LaneContext context) {
    this.context = context;
  }

  /** Takes over a batch of one job, and ends it. */
  void add(LaneBatch batch) {
    batch.leaveLane();
    batches.addLast(batch);
    if (batches.size() == 1) {
      run(batch);
    } else {
      batch.deadline.noteFailure(); // a client that leaves during a long wait cancels its job
    }
  }

  private void run(LaneBatch batch) {
    CompletableFuture<?> done =
        batch.dropCancelled() ? CompletableFuture.allOf() : new LargeJob(context, batch).run();
    var _ =
        Handover.toLoop(done, context.environment.loop())
            .whenComplete((_, _) -> {
              batches.removeFirst();
              if (!batches.isEmpty()) {
                run(batches.getFirst());
              }
              context.events.batchEnded(batch.jobs().size(), 1);
              batch.end();
            });
  }
}
