package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lane.Invocation;
import dev.flotilla.redis.lane.Job;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.lane.JobSource;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.KeyRights;
import dev.flotilla.redis.waiting.Wait;
import dev.flotilla.redis.waiting.Waiter;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves a blocking command between the lanes and the waiters. It is confined to the engine loop.
 *
 * <p>A command that will probably block first runs as a <i>probe</i>: a read-only job, which the
 * cache usually answers, and which shares no lane with the writers of its keys.
 */
final class BlockingJob implements Waiter.Command {
  static final Reply UNBLOCKED = Reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");
  static final Reply TOO_MANY = Reply.error("TRYAGAIN too many clients are waiting");

  /**
   * How long it retries instead of getting TRYAGAIN, after which Celery's and RQ's workers exit.
   */
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final SessionContext context;
  private final JobSource source;
  private final Supplier<KeyRights> rights;
  private final Invocation command;
  private final int database;
  private final Runnable onBlocked;
  private final BiConsumer<JobResult, Reply> onAnswer;
  private long mark;
  private long startNanos;
  private List<ByteString> arguments;
  private Reply onTimeout = Reply.NULL_ARRAY;
  private @Nullable JobResult lastResult;
  private @Nullable Waiter waiter;
  private boolean probes;
  private boolean wasWoken;
  private boolean hasRetried;
  private boolean unblocked;

  /** When the current series of failed runs began; null if the last run did not fail. */
  private @Nullable Long failingSinceNanos;

  /** Both callbacks run on the connection's loop. The second gets the last result and the reply. */
  BlockingJob(
      SessionContext context,
      JobSource source,
      Supplier<KeyRights> rights,
      Invocation command,
      int database,
      Runnable onBlocked,
      BiConsumer<JobResult, Reply> onAnswer) {
    this.context = context;
    this.source = source;
    this.rights = rights;
    this.command = command;
    this.database = database;
    this.onBlocked = onBlocked;
    this.onAnswer = onAnswer;
    this.arguments = command.arguments();
  }

  void start(boolean asProbe) {
    probes = asProbe;
    mark = context.waiters().mark();
    startNanos = context.environment().nanoTime();
    enterLane();
  }

  private void enterLane() {
    // The rights may have changed during the wait.
    Invocation call =
        new Invocation(command.spec(), arguments, rights.get(), command.keys(), false, null);
    Job job = new Job(source, List.of(call), database, null, this::onResult);
    context.lanes().add(job.blocking(probes && !wasWoken, wasWoken), null);
  }

  private void onResult(JobResult result) {
    lastResult = result;
    JobResult.Unserved unserved = result.unserved();
    long now = context.environment().nanoTime();
    boolean refused = result.outcome().isRefusal();
    failingSinceNanos = refused ? Objects.requireNonNullElse(failingSinceNanos, now) : null;
    if (source.isClosed() || (unblocked && (refused || (unserved != null && waiter == null)))) {
      answer(onTimeout);
    } else if (result.discardedWrites()) {
      probes = false;
      enterLane();
    } else if (failingSinceNanos != null && now - failingSinceNanos < RETRY_NANOS) {
      leaveLines(); // others in its lines may need only keys that can be read
      context.link().fromEngine().execute(onBlocked);
      hasRetried = true;
      enterLane();
    } else if (unserved == null) {
      answer(result.reply());
    } else if (waiter != null) {
      waiter.foundNothing();
    } else {
      context.link().fromEngine().execute(onBlocked);
      arguments = unserved.again();
      onTimeout = result.reply();
      waiter = context.waiters().park(remaining(unserved.what(), now), this);
      context.waiters().wakeIfChanged(waiter, mark);
    }
  }

  /** The time spent on failed runs counts towards the timeout. */
  private Wait remaining(Wait whole, long nowNanos) {
    if (!hasRetried || whole.timeoutMillis() == 0) {
      return whole;
    }
    long millis = whole.timeoutMillis() - TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos);
    return new Wait(whole.keys(), whole.type(), whole.group(), Math.max(1, millis));
  }

  @Override
  public void runAgain() {
    wasWoken = true;
    enterLane();
  }

  @Override
  public void giveUp() {
    answer(onTimeout);
  }

  /** Ends the wait as a timeout does, with this reply if any. A run in flight may still succeed. */
  void unblock(@Nullable Reply reply) {
    onTimeout = reply == null ? onTimeout : reply;
    unblocked = true;
    if (waiter != null) {
      waiter.expire();
    }
  }

  private void answer(Reply reply) {
    leaveLines();
    JobResult result = Objects.requireNonNull(lastResult);
    context.link().fromEngine().execute(() -> onAnswer.accept(result, reply));
  }

  private void leaveLines() {
    Waiter parked = waiter;
    waiter = null;
    if (parked != null) {
      parked.leave();
    }
  }
}
