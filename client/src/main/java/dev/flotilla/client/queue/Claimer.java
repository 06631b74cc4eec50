package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.proto.kv.v1.Command;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Claims ready jobs for a worker's free threads, from the partition that has waited longest. A
 * claim lists the first jobs of one partition, so its cost does not depend on the backlog.
 */
final class Claimer {
  /** How long a job is left to its partition's preferred worker. */
  private static final long PREFERENCE_NANOS = 200_000_000L;

  /** After this time, other partitions get the threads for which a listing was sent. */
  private static final long SLOW_LISTING_NANOS = 100_000_000L;

  private static final class Partition {
    final int number;

    /** When the watch reported each of the oldest ready jobs, up to one batch of them. */
    final Map<ByteString, Long> reported = new LinkedHashMap<>();

    /** Since when the partition may have further jobs, or null if it has none. */
    @Nullable Long backlogNanos;

    /** Whether a listing, a claim or a pause is under way. */
    boolean busy;

    /** How many threads the running listing is expected to fill. */
    int expected;

    Partition(int number) {
      this.number = number;
    }

    @Nullable Long waitingSince() {
      return backlogNanos != null || reported.isEmpty()
          ? backlogNanos
          : reported.values().iterator().next();
    }
  }

  private final QueueAccess access;
  private final WorkerMembership membership;
  private final Attempts attempts;
  private final Runnable onChange;
  private final Runnable onLackOfJobs;
  private final List<Partition> partitions =
      IntStream.range(0, QueueKeys.PARTITIONS).mapToObj(Partition::new).toList();

  /** The partition with a job that must run alone, for which the worker lets its other jobs end. */
  private @Nullable Partition drainingFor;

  private Cancellable wakeUp = () -> {};
  private int lastClaimSize;
  private boolean lackedJobs;
  private boolean stopped;

  Claimer(
      QueueAccess access,
      WorkerMembership membership,
      Attempts attempts,
      Runnable onChange,
      Runnable onLackOfJobs) {
    this.access = access;
    this.membership = membership;
    this.attempts = attempts;
    this.onChange = onChange;
    this.onLackOfJobs = onLackOfJobs;
  }

  void onAdded(JobKey job) {
    Partition partition = partitions.get(job.partition());
    if (partition.reported.size() < QueueAccess.BATCH) {
      partition.reported.put(job.bytes(), access.loop.nanoTime());
    } else {
      onBacklog(job.partition());
    }
  }

  void onRemoved(JobKey job) {
    partitions.get(job.partition()).reported.remove(job.bytes());
  }

  void onBacklog(int number) {
    Partition partition = partitions.get(number);
    partition.backlogNanos =
        Objects.requireNonNullElse(partition.waitingSince(), access.loop.nanoTime());
  }

  void stop() {
    stopped = true;
  }

  /** Returns whether a free thread has found no job since the last call. */
  boolean getAndClearLackedJobs() {
    boolean result = lackedJobs;
    lackedJobs = false;
    return result;
  }

  /** Starts as many listings as the free threads justify. */
  void dispatch() {
    wakeUp.cancel();
    while (!stopped && membership.name() != null) {
      int wanted = attempts.freeThreads();
      Partition next = null;
      long nextNanos = Long.MAX_VALUE;
      long now = access.loop.nanoTime();
      for (Partition partition : partitions) {
        wanted -= partition.expected;
        Long since = partition.waitingSince();
        if (since != null
            && !partition.busy
            && (drainingFor == null || drainingFor.equals(partition))) {
          long dueNanos =
              since - now + (membership.prefers(partition.number) ? 0 : PREFERENCE_NANOS);
          if (dueNanos < nextNanos) {
            next = partition;
            nextNanos = dueNanos;
          }
        }
      }
      if (wanted <= 0) {
        return;
      }
      if (next == null) {
        lackedJobs = true;
        onLackOfJobs.run();
        return;
      }
      if (nextNanos > 0) {
        wakeUp = access.after(nextNanos, this::dispatch);
        return;
      }
      access.markActive();
      if (membership.isIdle()) {
        membership.setIdle(false, this::dispatch);
        return;
      }
      list(next);
    }
  }

  private void list(Partition partition) {
    // Threads that become free before the answer share its claim, which costs less than one each.
    int limit = Math.min(access.batchSize(), 2 * Math.max(attempts.freeThreads(), lastClaimSize));
    partition.busy = true;
    partition.expected =
        partition.backlogNanos == null ? Math.min(limit, partition.reported.size()) : limit;
    partition.reported.clear();
    partition.backlogNanos = null;
    Cancellable slow =
        access.after(
            SLOW_LISTING_NANOS,
            () -> {
              partition.expected = 0;
              dispatch();
            });
    access.list(
        access.keys.prefix(JobState.READY, partition.number),
        limit,
        /* withValues= */ true,
        page -> {
          slow.cancel();
          partition.expected = 0;
          if (partition.equals(drainingFor)) {
            drainingFor = null;
          }
          page.ifPresentOrElse(
              listed -> claim(partition, listed),
              () -> revisit(partition, QueueAccess.RETRY_NANOS));
          dispatch();
        });
  }

  private void claim(Partition partition, QueueAccess.Page page) {
    String worker = membership.name();
    List<StoredJob> listed = access.jobsOf(page);
    if (page.keys().isEmpty()) {
      partition.busy = false;
      return;
    }
    List<StoredJob> jobs =
        worker == null || membership.isIdle() ? List.of() : choose(partition, listed);
    if (worker == null || jobs.isEmpty()) {
      revisit(partition, attempts.freeThreads() == 0 ? 0 : PREFERENCE_NANOS);
      return;
    }
    lastClaimSize = jobs.size();
    List<Attempt> reserved = jobs.stream().map(job -> attempts.reserve(job, worker)).toList();
    List<Command> ops =
        jobs.stream().flatMap(job -> access.transitions.claim(job, worker).stream()).toList();
    access.commitBatch(
        ops,
        answer -> {
          if (answer instanceof KvAnswer.Committed done && done.results().size() == ops.size()) {
            partition.busy = false;
            if (page.hasMore() || jobs.size() < page.keys().size()) {
              onBacklog(partition.number);
            }
            boolean mayRun = !stopped && worker.equals(membership.name());
            for (int i = 0; i < reserved.size(); i++) {
              attempts.onClaimed(
                  reserved.get(i), done.results().get(2 * i + 1).getRevision(), mayRun);
            }
          } else {
            reserved.forEach(attempts::remove);
            revisit(partition, QueueAccess.isConflict(answer) ? 0 : QueueAccess.RETRY_NANOS);
          }
          onChange.run();
        });
  }

  private List<StoredJob> choose(Partition partition, List<StoredJob> jobs) {
    if (stopped || drainingFor != null) {
      return List.of();
    }
    SuspectSlot slot = access.host.suspectSlot();
    Optional<StoredJob> suspect =
        jobs.stream().filter(job -> job.record().mustRunAlone() && slot.isFree()).findFirst();
    if (suspect.isPresent() && attempts.isIdle() && slot.tryTake(access.host)) {
      return List.of(suspect.get());
    }
    // One worker that waits for the job is enough.
    if (suspect.isPresent() && membership.prefers(partition.number)) {
      drainingFor = partition;
      return List.of();
    }
    return jobs.stream()
        .filter(job -> !job.record().mustRunAlone())
        .limit(attempts.freeThreads())
        .toList();
  }

  /** Lists a partition again after a pause, and after those that are waiting already. */
  private void revisit(Partition partition, long pauseNanos) {
    access.after(
        pauseNanos,
        () -> {
          partition.busy = false;
          onBacklog(partition.number);
          dispatch();
        });
  }
}
