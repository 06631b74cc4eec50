package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.waiting.Wait;
import dev.flotilla.redis.waiting.Waiter;
import java.util.List;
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

  private final RedisEngine engine;
  private final SessionPeer peer;
  private final Job job;
  private final long mark;
  private @Nullable Waiter waiter;
  private List<ByteString> again = List.of();
  private Reply onTimeout = Reply.NULL_ARRAY;

  /** Runs with scripts read it on other threads. */
  private volatile boolean abandoned;

  BlockingJob(RedisEngine engine, SessionPeer peer, Job job) {
    this.engine = engine;
    this.peer = peer;
    this.job = job;
    this.mark = engine.waiters.mark();
  }

  /** Whether its connection has closed, so that it must take nothing. */
  boolean isAbandoned() {
    return abandoned;
  }

  /** The job has left its lane. It is either done, or waits. */
  void runEnded() {
    Unserved unserved = job.result.unserved;
    if (unserved == null || abandoned) {
      end();
    } else if (waiter != null) {
      waiter.foundNothing();
    } else if (peer.beginWaiting()) {
      again = unserved.again;
      onTimeout = job.result.reply;
      Waiter parked = engine.waiters.park(unserved.what, this);
      waiter = parked;
      engine.waiters.wakeIfChanged(parked, mark);
    } else {
      job.answer(NO_ROOM);
      end();
    }
  }

  @Override
  public void runAgain() {
    // The rights may have changed during the wait.
    Invocation first = job.commands.getFirst();
    job.commands =
        List.of(new Invocation(first.spec(), again, peer.rights(), first.keys(), false, null));
    job.retry = true;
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
    Waiter parked = waiter;
    if (parked != null) {
      onTimeout = asError ? UNBLOCKED : onTimeout;
      parked.expire();
    }
    return parked != null;
  }

  void abandon() {
    abandoned = true;
    end();
  }

  private void end() {
    job.done = true;
    Waiter parked = waiter;
    if (parked != null) {
      waiter = null;
      parked.leave();
      peer.endWaiting();
    }
  }
}
