package dev.flotilla.client.queue;

import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.proto.kv.v1.Command;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Makes the delayed jobs of one partition ready when they are due by the cluster's clock. The other
 * workers follow the preferred one after a delay, because the lock of a dead worker may last long.
 */
final class Promoter {
  private static final long NONE = Long.MAX_VALUE;
  private static final long PREFERENCE_MILLIS = TimeUnit.SECONDS.toMillis(5);
  private static final long MAX_WAIT_MILLIS = TimeUnit.HOURS.toMillis(1);

  private final QueueAccess access;
  private final WorkerMembership membership;
  private final int partition;

  /** The earliest due time that is known. */
  private long dueMillis = NONE;

  private Cancellable timer = () -> {};
  private boolean busy;

  Promoter(QueueAccess access, WorkerMembership membership, int partition) {
    this.access = access;
    this.membership = membership;
    this.partition = partition;
  }

  void onDelayed(long millis) {
    if (millis <= dueMillis) {
      dueMillis = millis;
      schedule();
    }
  }

  private void schedule() {
    timer.cancel();
    if (busy || dueMillis == NONE) {
      return;
    }
    long startMillis = dueMillis + (membership.prefers(partition) ? 0 : PREFERENCE_MILLIS);
    long waitMillis = Math.min(startMillis - membership.nowMillis(), MAX_WAIT_MILLIS);
    if (waitMillis > 0) {
      timer = access.after(TimeUnit.MILLISECONDS.toNanos(waitMillis), this::schedule);
      return;
    }
    busy = true;
    dueMillis = NONE;
    access.list(
        access.keys.prefix(JobState.DELAYED, partition),
        access.batchSize(),
        /* withValues= */ true,
        page -> page.ifPresentOrElse(this::promote, this::retry));
  }

  private void promote(QueueAccess.Page page) {
    long now = membership.nowMillis();
    List<StoredJob> jobs = access.jobsOf(page);
    List<Command> ops =
        jobs.stream()
            .filter(job -> job.key().timeMillis() <= now)
            .flatMap(job -> access.transitions.promote(job).stream())
            .toList();
    long next =
        jobs.stream()
            .mapToLong(job -> job.key().timeMillis())
            .filter(millis -> millis > now)
            .findFirst()
            .orElse(page.hasMore() ? now : NONE);
    if (!ops.isEmpty()) {
      access.commitBatch(
          ops,
          answer -> {
            if (answer instanceof KvAnswer.Committed) {
              continueAt(next);
            } else {
              retry();
            }
          });
    } else if (next == now) {
      retry(); // The page had no readable job, and its keys are being set aside.
    } else {
      continueAt(next);
    }
  }

  private void retry() {
    access.after(QueueAccess.RETRY_NANOS, () -> continueAt(0));
  }

  private void continueAt(long millis) {
    busy = false;
    dueMillis = Math.min(dueMillis, millis);
    schedule();
  }
}
