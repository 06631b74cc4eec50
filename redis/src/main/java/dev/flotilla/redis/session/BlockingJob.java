package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lane.Invocation;
import dev.flotilla.redis.lane.Job;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.waiting.Wait;
import dev.flotilla.redis.waiting.Waiter;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Takes a blocking command back and forth between its lane and the waiters. */
final class BlockingJob implements Job.Listener, Waiter.Command {
  private static final Reply UNBLOCKED =
      Reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");
  private static final Reply NO_ROOM = Reply.error("TRYAGAIN too many clients are waiting");

  /**
   * How long it starts again where another command gets TRYAGAIN. Its client is ready to wait, and
   * the workers of Celery and RQ exit when a pop fails.
   */
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final SessionContext context;
  private final SessionPeer peer;
  private final Invocation command;
  private final BiConsumer<JobResult, Reply> whenAnswered;
  private final long mark;
  private final long startNanos;

  /** Its latest run. */
  private @Nullable Job job;

  private @Nullable JobResult result;
  private @Nullable Waiter waiter;
  private List<ByteString> again;
  private boolean countsAsWaiting;
  private boolean hasBlocked;
  private boolean hasStartedAgain;
  private boolean unblocked;
  private boolean abandoned;

  /** When the first of its latest runs failed; null = the last one did not. */
  private @Nullable Long failingSinceNanos;

  private Reply onTimeout = Reply.NULL_ARRAY;

  /**
   * @param whenAnswered gets the result of the last run, and the reply
   */
  BlockingJob(
      SessionContext context,
      SessionPeer peer,
      Invocation command,
      BiConsumer<JobResult, Reply> whenAnswered) {
    this.context = context;
    this.peer = peer;
    this.command = command;
    this.whenAnswered = whenAnswered;
    this.mark = context.waiters().mark();
    this.startNanos = now();
    this.again = command.arguments();
  }

  private long now() {
    return context.environment().nanoTime();
  }

  /**
   * @param run must have this as its listener
   */
  void start(Job run) {
    job = run;
    context.lanes().add(run);
  }

  @Override
  public void ended(JobResult latest) {
    if (abandoned) {
      return;
    }
    result = latest;
    JobResult.Unserved unserved = latest.unserved();
    boolean refused = latest.outcome().isRefusal();
    if (unblocked && (refused || (unserved != null && waiter == null))) {
      answer(onTimeout);
      return;
    }
    if (refused && isPatient() && beginWaiting()) {
      // Outside its lines it does not hold up those who wait only for keys that can be read.
      leaveLines();
      hasStartedAgain = true;
      enterLane();
      return;
    }
    failingSinceNanos = null;
    if (unserved == null) {
      answer(latest.reply());
    } else if (waiter != null) {
      waiter.foundNothing();
    } else if (beginWaiting()) {
      again = unserved.again();
      onTimeout = latest.reply();
      Waiter parked = context.waiters().park(rest(unserved.what()), this);
      waiter = parked;
      context.waiters().wakeIfChanged(parked, mark);
    } else {
      answer(NO_ROOM);
    }
  }

  /** Later commands wait for it anyway. */
  @Override
  public void inDoubt() {}

  private boolean isPatient() {
    if (failingSinceNanos == null) {
      failingSinceNanos = now();
    }
    return now() - failingSinceNanos < PATIENCE_NANOS;
  }

  private boolean beginWaiting() {
    countsAsWaiting = countsAsWaiting || peer.beginWaiting();
    return countsAsWaiting;
  }

  /** The time that it has spent on failed runs counts towards its timeout. */
  private Wait rest(Wait whole) {
    if (!hasStartedAgain || whole.timeoutMillis() == 0) {
      return whole;
    }
    long spent = TimeUnit.NANOSECONDS.toMillis(now() - startNanos);
    return new Wait(
        whole.keys(), whole.type(), whole.group(), Math.max(1, whole.timeoutMillis() - spent));
  }

  @Override
  public void runAgain() {
    hasBlocked = true;
    enterLane();
  }

  private void enterLane() {
    // The rights may have changed during the wait.
    Invocation next =
        new Invocation(command.spec(), again, peer.rights(), command.keys(), false, null);
    start(Objects.requireNonNull(job).again(next, hasBlocked));
  }

  @Override
  public void giveUp() {
    answer(onTimeout);
  }

  /** Ends the wait as a timeout does. False if it does not wait. */
  boolean unblock(boolean asError) {
    if (!countsAsWaiting) {
      return false;
    }
    onTimeout = asError ? UNBLOCKED : onTimeout;
    unblocked = true;
    // Without a waiter it has started again, and the end of that run answers it.
    if (waiter != null) {
      waiter.expire();
    }
    return true;
  }

  /** Its connection has closed, so it must take nothing. */
  void abandon() {
    abandoned = true;
    Objects.requireNonNull(job).withdraw();
    stopWaiting();
  }

  private void answer(Reply reply) {
    stopWaiting();
    whenAnswered.accept(Objects.requireNonNull(result), reply);
  }

  private void stopWaiting() {
    leaveLines();
    if (countsAsWaiting) {
      countsAsWaiting = false;
      peer.endWaiting();
    }
  }

  private void leaveLines() {
    Waiter parked = waiter;
    if (parked != null) {
      waiter = null;
      parked.leave();
    }
  }
}
