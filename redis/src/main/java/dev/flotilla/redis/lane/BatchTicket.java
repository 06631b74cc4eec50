package dev.flotilla.redis.lane;

import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.admission.QueuedTicket;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.job.Assignment;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The place of a batch's jobs in the {@link AdmissionQueue}. */
final class BatchTicket extends QueuedTicket {
  /** Continues a batch that has waited. It is called on the engine loop. */
  interface Listener {
    void onTurn(BatchTicket ticket, long spentNanos, @Nullable Refusal refusal);
  }

  final Lane lane;
  final List<Job> jobs;
  private final BatchContext context;
  private final Listener listener;
  final long createdNanos;
  final Consumer<Job> followerListener = this::onFollowedBy;

  /** Whether a job of another connection waits with the first job, or behind it. */
  private volatile boolean isShared;

  /** Whether a job of another connection waits behind the batch. */
  private volatile boolean isFollowed;

  /** Whether the batch and the jobs behind it need several groups. */
  private volatile boolean spansGroups;

  BatchTicket(BatchContext context, Lane lane, List<Job> jobs, Listener listener) {
    super(
        demandOf(context, jobs),
        jobs.getFirst().source.caller,
        ClusterTimeouts.timeoutNanos(context.router),
        NO_DEADLINE);
    this.context = context;
    this.lane = lane;
    this.jobs = jobs;
    this.listener = listener;
    this.createdNanos = context.nanoTime();
    this.spansGroups = demand.groups().cardinality() > 1;
    this.isShared = jobs.stream().anyMatch(this::isOfOtherConnection);
  }

  private boolean isOfOtherConnection(Job job) {
    return !job.source.equals(jobs.getFirst().source);
  }

  private void onFollowedBy(Job job) {
    spansGroups =
        spansGroups
            || job.keys.stream().anyMatch(key -> !demand.groups().get(context.groupOf(key)));
    if (isOfOtherConnection(job)) {
      isShared = true;
      isFollowed = true;
    }
  }

  @Override
  protected boolean holdsUpOthers() {
    return isShared && spansGroups;
  }

  private static Demand demandOf(BatchContext context, List<Job> jobs) {
    BitSet groups = new BitSet();
    Object batchToken = new Object();
    int keys = 0;
    long bytes = 0;
    boolean writes = false;
    // A small request does not lose its priority by sharing a batch with bulk work.
    boolean isBulk = true;
    for (Job job : jobs) {
      for (Assignment key : job.assignments) {
        if (key.countOnceFor(batchToken)) {
          groups.set(context.groupOf(key.key));
          // A worker that waits for many queues pops from only one.
          keys += job.mayBlock() ? 0 : 1;
        }
      }
      bytes += job.mayBlock() ? 0 : job.bytes;
      writes |= job.mayWrite();
      isBulk &= job.isBulk();
    }
    return Demand.of(groups, isBulk, writes, keys, bytes);
  }

  @Override
  protected Presence presence() {
    Presence best = isFollowed ? Presence.WAITING : Presence.GAVE_UP;
    for (Job job : jobs) {
      Presence presence = job.source.presence();
      best = presence.compareTo(best) < 0 ? presence : best;
    }
    return best;
  }

  @Override
  protected void start(long spentNanos) {
    context.environment.loop().execute(() -> listener.onTurn(this, spentNanos, null));
  }

  @Override
  protected void refuse(Refusal refusal) {
    context.environment.loop().execute(() -> listener.onTurn(this, 0, refusal));
  }
}
