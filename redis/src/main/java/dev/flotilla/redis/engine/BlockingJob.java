package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.waiting.Wait;
import dev.flotilla.redis.waiting.Waiter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Takes the job of a blocking command back and forth between its lane and the waiters. */
final class BlockingJob implements Waiter.Command {
  /**
   * What a run that has found nothing leaves behind. Its reply is that of the timeout.
   *
   * @param again the arguments of later runs
   */
  record Unserved(Wait what, List<ByteString> again) {}

  private static final Reply UNBLOCKED =
      Reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");
  private static final Reply NO_ROOM = Reply.error("TRYAGAIN too many clients are waiting");

  /**
   * How long it starts again where another command gets TRYAGAIN. Its client is ready to wait, and
   * the workers of Celery and RQ exit when a pop fails.
   */
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final RedisEngine engine;
  private final SessionPeer peer;
  private final Job job;
  private final long mark;
  private final long startNanos;
  private @Nullable Waiter waiter;
  private List<ByteString> again;
  private boolean countsAsWaiting;
  private boolean hasStartedAgain;
  private boolean unblocked;

  /** When the first of its latest runs failed; null = the last one did not. */
  private @Nullable Long failingSinceNanos;

  private Reply onTimeout = Reply.NULL_ARRAY;

  /** Runs with scripts read it on other threads. */
  private volatile boolean abandoned;

  BlockingJob(RedisEngine engine, SessionPeer peer, Job job) {
    this.engine = engine;
    this.peer = peer;
    this.job = job;
    this.mark = engine.waiters.mark();
    this.startNanos = engine.nanoTime();
    this.again = job.commands.getFirst().arguments();
  }

  /** Whether its connection has closed, so that it must take nothing. */
  boolean isAbandoned() {
    return abandoned;
  }

  /** The job has left its lane. It is either done, or waits. */
  void runEnded() {
    Unserved unserved = job.result.unserved;
    if (unblocked && (job.result.outOfTime || (unserved != null && waiter == null))) {
      job.answer(onTimeout);
      end();
      return;
    }
    if (job.result.outOfTime && !abandoned && isPatient() && beginWaiting()) {
      // Outside its lines it does not hold up those who wait only for keys that can be read.
      leaveLines();
      hasStartedAgain = true;
      enterLane();
      return;
    }
    failingSinceNanos = null;
    if (unserved == null || abandoned) {
      end();
    } else if (waiter != null) {
      waiter.foundNothing();
    } else if (beginWaiting()) {
      again = unserved.again;
      onTimeout = job.result.reply;
      Waiter parked = engine.waiters.park(rest(unserved.what), this);
      waiter = parked;
      engine.waiters.wakeIfChanged(parked, mark);
    } else {
      job.answer(NO_ROOM);
      end();
    }
  }

  private boolean isPatient() {
    if (failingSinceNanos == null) {
      failingSinceNanos = engine.nanoTime();
    }
    return engine.nanoTime() - failingSinceNanos < PATIENCE_NANOS;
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
    long spent = TimeUnit.NANOSECONDS.toMillis(engine.nanoTime() - startNanos);
    return new Wait(whole.keys(), whole.type(), Math.max(1, whole.timeoutMillis() - spent));
  }

  @Override
  public void runAgain() {
    job.retry = true;
    enterLane();
  }

  private void enterLane() {
    // The rights may have changed during the wait.
    Invocation first = job.commands.getFirst();
    job.commands =
        List.of(new Invocation(first.spec(), again, peer.rights(), first.keys(), false, null));
    job.alone = false;
    engine.lanes.add(job);
  }

  @Override
  public void giveUp() {
    job.answer(onTimeout);
    end();
    job.session.advance();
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

  void abandon() {
    abandoned = true;
    end();
  }

  private void end() {
    job.done = true;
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
