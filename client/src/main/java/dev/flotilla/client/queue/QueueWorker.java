package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Starts and stops the parts of a worker, and tells them what the queue holds. Thread-safe. */
public final class QueueWorker {
  /** A ready job of this age shows that no worker has a free thread. */
  private static final long BACKLOG_MILLIS = 1_000;

  private final QueueAccess access;
  private final QueueEvents events;
  private final WorkerMembership membership;
  private final Attempts attempts;
  private final Claimer claimer;
  private final Rescuer rescuer;
  private final List<Promoter> promoters = new ArrayList<>();
  private final long sweepNanos;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  /** When the oldest ready job of each partition became due, as of the last sweep. */
  private final long[] oldestMillis = new long[QueueKeys.PARTITIONS];

  private Cancellable watch = () -> {};
  private Listener listener = new Listener();
  private boolean isWatchPaused;
  private int skippedSweeps;
  private boolean hasJoined;
  private boolean stopping;
  private boolean isStopACrash;

  /** The {@code description} tells an operator which process this is. */
  public QueueWorker(
      QueueKeys keys,
      WorkerSettings settings,
      String description,
      WorkerHost host,
      TaskLoop loop,
      QueueEvents events) {
    this.events = events;
    this.sweepNanos = settings.lease().toNanos() / 2;
    this.access = new QueueAccess(keys, host, loop);
    this.membership =
        new WorkerMembership(
            access, description, settings.lease(), this::onJoined, this::onLockLost);
    this.attempts = new Attempts(access, settings, membership, events, this::onChange);
    this.claimer = new Claimer(access, membership, attempts, this::onChange, this::resumeWatch);
    this.rescuer = new Rescuer(access, settings, membership, attempts);
    for (int partition = 0; partition < QueueKeys.PARTITIONS; partition++) {
      promoters.add(new Promoter(access, membership, partition));
    }
    Arrays.fill(oldestMillis, Long.MAX_VALUE);
  }

  /** Completes after the worker's first request, with its failure if a retry would fail too. */
  public CompletableFuture<Optional<KvAnswer.Failed>> start() {
    access.execute(membership::join);
    return membership.firstAttempt;
  }

  private void onJoined() {
    if (hasJoined) {
      sweepAll();
    } else {
      hasJoined = true;
      openWatch();
      sweepRegularly();
    }
  }

  private void onLockLost() {
    attempts.abandonAll();
  }

  private void onChange() {
    claimer.dispatch();
    if (stopping && attempts.isEmpty()) {
      end();
    }
  }

  private void openWatch() {
    KeyInterval keys = KeyInterval.ofPrefix(ByteString.copyFromUtf8(access.keys.prefix()));
    listener = new Listener();
    watch = access.host.watchNames(keys, listener);
  }

  /**
   * Every worker gets every event, which costs much when many are busy. Behind a backlog, listings
   * find enough jobs.
   */
  private void pauseWatchIfBehind() {
    boolean lackedJobs = claimer.getAndClearLackedJobs();
    if (lackedJobs || oldestAgeMillis() < BACKLOG_MILLIS) {
      resumeWatch();
    } else if (listener.isWatching()) {
      listener.end();
      isWatchPaused = true;
    }
  }

  private void resumeWatch() {
    if (isWatchPaused) {
      isWatchPaused = false;
      openWatch();
    }
  }

  /** Listens to one watch. After any gap, a new watch starts and a sweep finds what was missed. */
  private final class Listener implements KeyWatch.Listener {
    // Confined to the event loop.
    private boolean started;
    private boolean ended;

    boolean isWatching() {
      return started && !ended;
    }

    void end() {
      ended = true;
      watch.cancel();
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onChanges(List<Event> changes, WatchPosition position) {
      access.execute(() -> {
        changes.stream().filter(event -> !event.hasNote()).forEach(QueueWorker.this::onEvent);
        claimer.dispatch();
      });
    }

    @Override
    public void onProgress(WatchPosition position) {
      access.execute(() -> {
        if (!started && !ended) {
          started = true;
          sweepAll();
        }
      });
    }

    @Override
    public void onChangesLost(String reason) {
      access.execute(() -> access.warn(reason));
      onEnded();
    }

    @Override
    public void onResumedAfterLoss(WatchPosition position) {
      // The loss has already ended this watch.
    }

    @Override
    public void onEnded() {
      access.execute(() -> {
        if (!ended) {
          end();
          access.after(QueueAccess.RETRY_NANOS, QueueWorker.this::openWatch);
        }
      });
    }
  }

  private void onEvent(Event event) {
    boolean added = event.getType() == Event.EventType.PUT;
    ByteString key = event.getKv().getKey();
    String workers = access.keys.workers();
    if (!key.startsWith(ByteString.copyFromUtf8(workers))) {
      access.keys.parse(key).ifPresent(job -> onJobEvent(job, added));
    } else if (added) {
      membership.add(key.toStringUtf8().substring(workers.length()));
    } else {
      sweepAll();
    }
  }

  private void onJobEvent(JobKey job, boolean added) {
    if (job.state() == JobState.READY && added) {
      claimer.onAdded(job);
    } else if (job.state() == JobState.READY) {
      claimer.onRemoved(job);
    } else if (job.state() == JobState.DELAYED && added) {
      promoters.get(job.partition()).onDelayed(job.timeMillis());
    }
  }

  private void sweepRegularly() {
    pauseWatchIfBehind();
    if (!listener.isWatching() || !attempts.isEmpty()) {
      access.markActive();
    }
    boolean idle = access.nanosSinceActive() > 2 * sweepNanos;
    if (idle) {
      membership.setIdle(true, claimer::dispatch);
    }
    skippedSweeps = idle ? (skippedSweeps + 1) % WorkerMembership.IDLE_FACTOR : 0;
    if (skippedSweeps == 0) {
      sweep(membership::prefers);
    }
    access.after(sweepNanos, this::sweepRegularly);
  }

  /** Makes up for events that were missed, or that were left to a worker which has gone. */
  private void sweepAll() {
    access.markActive();
    sweep(partition -> true);
  }

  /** Finds work without the watch. An empty queue needs four listings for that. */
  private void sweep(IntPredicate promoted) {
    findFirstJobs(JobState.READY, partition -> true, this::onFirstReady);
    membership.refresh(() -> {
      rescuer.sweep();
      findFirstJobs(
          JobState.DELAYED,
          promoted,
          (partition, first) ->
              first.ifPresent(job -> promoters.get(partition).onDelayed(job.timeMillis())));
    });
  }

  private void onFirstReady(int partition, Optional<JobKey> first) {
    oldestMillis[partition] =
        first.filter(job -> !job.id().isEmpty()).map(JobKey::timeMillis).orElse(Long.MAX_VALUE);
    events.onOldestReady().accept(oldestAgeMillis());
    if (first.isPresent()) {
      claimer.onBacklog(partition);
      claimer.dispatch();
    }
  }

  private long oldestAgeMillis() {
    return Math.max(0, membership.nowMillis() - Arrays.stream(oldestMillis).min().orElseThrow());
  }

  /** One listing covers all partitions, unless there are many jobs or a group is down. */
  private void findFirstJobs(
      JobState state, IntPredicate wanted, BiConsumer<Integer, Optional<JobKey>> onFirst) {
    access.list(
        access.keys.prefix(state),
        QueueKeys.PARTITIONS,
        /* withValues= */ false,
        all -> {
          Optional<List<JobKey>> whole = all.filter(page -> !page.hasMore()).map(access::keysOf);
          IntStream.range(0, QueueKeys.PARTITIONS)
              .filter(wanted)
              .forEach(partition -> {
                Consumer<List<JobKey>> report =
                    keys ->
                        onFirst.accept(
                            partition,
                            keys.stream().filter(key -> key.partition() == partition).findFirst());
                whole.ifPresentOrElse(
                    report,
                    () ->
                        access.list(
                            access.keys.prefix(state, partition),
                            1,
                            /* withValues= */ false,
                            page -> page.map(access::keysOf).ifPresent(report)));
              });
        });
  }

  /** Notes that a job may have caused the {@link #stop}, and would cause one in each attempt. */
  public void treatStopAsCrash() {
    access.execute(() -> isStopACrash = true);
  }

  /**
   * Stops claiming, and after the grace period interrupts the handlers and returns their jobs. If
   * the cluster does not answer, other workers rescue those jobs.
   */
  public CompletableFuture<Void> stop(Duration grace) {
    access.execute(() -> {
      stopping = true;
      claimer.stop();
      access.after(
          grace.toNanos(),
          () -> {
            if (isStopACrash) {
              attempts.abandonAll();
            } else {
              attempts.revokeAll();
            }
            access.after(sweepNanos, this::end);
          });
      onChange();
    });
    return stopped;
  }

  private void end() {
    access.close();
    watch.cancel();
    events.onOldestReady().accept(0);
    var unused = membership.leave().thenRun(() -> stopped.complete(null));
  }
}
