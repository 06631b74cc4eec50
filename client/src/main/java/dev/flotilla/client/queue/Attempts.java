package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.proto.kv.v1.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs the jobs that a worker has claimed, and stores their results. */
final class Attempts {
  private final QueueAccess access;
  private final WorkerSettings settings;
  private final WorkerMembership membership;
  private final QueueEvents events;
  private final Runnable onChange;
  private final List<Attempt> all = new ArrayList<>();
  private int busyThreads;
  private boolean runsOneAlone;

  Attempts(
      QueueAccess access,
      WorkerSettings settings,
      WorkerMembership membership,
      QueueEvents events,
      Runnable onChange) {
    this.access = access;
    this.settings = settings;
    this.membership = membership;
    this.events = events;
    this.onChange = onChange;
  }

  int freeThreads() {
    return runsOneAlone ? 0 : settings.threads() - busyThreads;
  }

  boolean isIdle() {
    return busyThreads == 0;
  }

  /** Returns whether no claim is under way, and every result is stored. */
  boolean isEmpty() {
    return all.isEmpty();
  }

  Set<ByteString> runningKeys() {
    return all.stream()
        .map(attempt -> attempt.job.key().bytes())
        .collect(Collectors.toCollection(() -> new TreeSet<>(RangeOrder.BYTES)));
  }

  /** Takes a thread for a job that is about to be claimed. */
  Attempt reserve(StoredJob ready, String worker) {
    ByteString key = ByteString.copyFromUtf8(access.keys.running(worker, ready.key().id()));
    StoredJob running = new StoredJob(access.keys.parse(key).orElseThrow(), 0, ready.record());
    Attempt attempt = new Attempt(this, access.transitions, running);
    all.add(attempt);
    busyThreads++;
    runsOneAlone |= ready.record().mustRunAlone();
    return attempt;
  }

  /** Forgets an attempt. If its claim has taken effect unnoticed, the {@link Rescuer} finds it. */
  void remove(Attempt attempt) {
    freeThread(attempt);
    all.remove(attempt);
  }

  private void freeThread(Attempt attempt) {
    if (attempt.occupiesThread) {
      attempt.occupiesThread = false;
      busyThreads--;
      if (isIdle()) {
        runsOneAlone = false;
        access.host.suspectSlot().release(access.host);
      }
    }
  }

  /** Starts the handler of a claimed job, or returns the job if the worker may no longer run it. */
  void onClaimed(Attempt attempt, long revision, boolean mayRun) {
    attempt.job = new StoredJob(attempt.job.key(), revision, attempt.job.record());
    attempt.startNanos = access.loop.nanoTime();
    if (!mayRun) {
      giveBack(attempt);
      return;
    }
    try {
      attempt.interrupt = access.host.start(attempt);
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      // The job is not at fault. The pause keeps this worker from claiming it again at once.
      access.warn("no thread can be started for a handler, perhaps because others hang: " + e);
      access.after(QueueAccess.RETRY_NANOS, () -> giveBack(attempt));
      return;
    }
    attempt.handlerRuns = true;
    attempt.timeout = access.after(settings.timeout().toNanos(), () -> onTimeout(attempt));
  }

  /** May be called by any thread. */
  void onHandlerEnded(Attempt attempt, @Nullable String error) {
    access.execute(() -> {
      if (!attempt.handlerRuns) {
        return;
      }
      if (error == null) {
        end(attempt, QueueEvents.Result.COMPLETED, attempt.completion());
      } else {
        fail(attempt, error);
      }
    });
  }

  private void onTimeout(Attempt attempt) {
    attempt.revoke();
    fail(attempt, "the handler did not end within " + settings.timeout().toMillis() + " ms");
  }

  /** Interrupts all handlers, and returns their jobs without counting the attempts. */
  void revokeAll() {
    for (Attempt attempt : withHandlers()) {
      attempt.revoke();
      giveBack(attempt);
    }
  }

  /**
   * Interrupts all handlers because one of their jobs may have stalled or ended the process. The
   * jobs are rescued as another worker would do it.
   */
  void abandonAll() {
    for (Attempt attempt : withHandlers()) {
      attempt.revoke();
      end(
          attempt,
          QueueEvents.Result.RETURNED,
          access.transitions.rescue(attempt.job, settings, membership.nowMillis(), access.random));
    }
  }

  private List<Attempt> withHandlers() {
    return all.stream().filter(attempt -> attempt.handlerRuns).toList();
  }

  private void giveBack(Attempt attempt) {
    end(
        attempt,
        QueueEvents.Result.RETURNED,
        access.transitions.giveBack(attempt.job, membership.nowMillis()));
  }

  private void fail(Attempt attempt, String error) {
    // The process has survived this attempt, so the next need not run alone.
    JobRecord failed = attempt.job.record().failed(error).withRescues(0);
    end(
        attempt,
        failed.attempts() < settings.maxAttempts()
            ? QueueEvents.Result.FAILED
            : QueueEvents.Result.DEAD,
        access.transitions.fail(
            attempt.job, failed, settings, membership.nowMillis(), access.random));
  }

  private void end(Attempt attempt, QueueEvents.Result result, List<Command> ops) {
    attempt.handlerRuns = false;
    attempt.timeout.cancel();
    if (attempt.isCompleted()) {
      onStored(attempt, QueueEvents.Result.COMPLETED);
    } else {
      store(attempt, result, ops);
    }
  }

  /** Repeats the transaction until it has a definite outcome, which its condition makes safe. */
  private void store(Attempt attempt, QueueEvents.Result result, List<Command> ops) {
    access.commit(
        ops,
        answer -> {
          if (answer instanceof KvAnswer.Committed) {
            onStored(attempt, result);
          } else if (QueueAccess.isConflict(answer)) {
            onStored(attempt, QueueEvents.Result.UNKNOWN);
          } else {
            // The jobs of other groups need not wait for this one.
            freeThread(attempt);
            access.after(QueueAccess.RETRY_NANOS, () -> store(attempt, result, ops));
            onChange.run();
          }
        });
  }

  private void onStored(Attempt attempt, QueueEvents.Result result) {
    remove(attempt);
    events.onAttempt().accept(result, access.loop.nanoTime() - attempt.startNanos);
    onChange.run();
  }
}
