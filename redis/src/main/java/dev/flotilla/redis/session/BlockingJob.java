package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.lane.ArrivingWaiters;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.waiting.Wait;
import dev.flotilla.redis.waiting.Waiter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Drives one blocking command, such as BLPOP, which alternates between running as a {@link Job} and
 * being parked in the wait queues of its keys. Confined to the engine loop.
 *
 * <p>A command that will probably block first runs as a <i>probe</i>: a read-only job that the read
 * cache can usually serve, and that shares no lane with the writers of its keys. If equivalent pops
 * are already blocked, a new pop skips even the probe and joins their group in {@link IdlePops}.
 */
final class BlockingJob implements Waiter.Command {
  static final Reply UNBLOCKED = Reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");

  /** How long failures are retried before TRYAGAIN, which makes Celery and RQ workers exit. */
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final ByteString LAST_ID = ByteString.copyFromUtf8("$");
  private static final int FEW_KEYS = 16;

  private final SessionContext context;

  private final JobSource source;

  private final Supplier<KeyPermissions> permissions;
  private final Invocation command;
  private final int database;
  private final Runnable onBlocked;
  private final BiConsumer<JobResult, Reply> onReply;

  /** Cleared when the command blocks, because it may contain hundreds of keys. */
  private IdlePops.@Nullable Signature signature;

  /** The sequence number of the command's arrival, which orders the wait queues. */
  private long ticket;

  private IdlePops.@Nullable PopGroup popGroup;
  private long startNanos;
  private List<ByteString> arguments;
  private Reply timeoutReply = Reply.NULL_ARRAY;
  private @Nullable JobResult lastResult;
  private @Nullable Waiter waiter;
  private ArrivingWaiters.@Nullable Arrival arrival;
  private boolean isProbe;

  /** Whether the command had found its keys empty before it was last woken. */
  private boolean hasBlocked;

  private boolean hasRetried;

  /** Whether {@link #unblock} has cancelled the wait. */
  private boolean unblocked;

  /** The start of the current series of failed runs, or null if the last run did not fail. */
  private @Nullable Long failingSinceNanos;

  /**
   * Creates a job whose callbacks both run on the connection's event loop. {@code onReply} receives
   * the result of the last run, and the reply to send.
   */
  BlockingJob(
      SessionContext context,
      JobSource source,
      Supplier<KeyPermissions> permissions,
      Invocation command,
      int database,
      Runnable onBlocked,
      BiConsumer<JobResult, Reply> onReply) {
    this.context = context;
    this.source = source;
    this.permissions = permissions;
    this.command = command;
    this.database = database;
    this.onBlocked = onBlocked;
    this.onReply = onReply;
    this.arguments = command.arguments();
  }

  /** Starts the command. Without a signature, it cannot reuse another command's result. */
  void start(boolean expectsToBlock, IdlePops.@Nullable Signature signature) {
    ticket = context.waiters().newTicket();
    startNanos = context.environment().nanoTime();
    // An XREAD with $ (the stream's last ID) on few keys is not a probe, so that it shares a lane
    // with the writers of its keys. Otherwise an XADD that arrives just after the XREAD could run
    // first, and the XREAD would take the new entry as $ and never return it.
    isProbe = expectsToBlock && (command.keys().size() > FEW_KEYS || !arguments.contains(LAST_ID));
    if (signature == null) {
      submitToLane(this::onResult);
    } else {
      joinOrRun(signature, isProbe);
    }
    if (isProbe && waiter == null) {
      arrival = context.lanes().arrivingWaiters.add(command.keys());
    }
  }

  private void endArrival() {
    if (arrival != null) {
      arrival.end();
      arrival = null;
    }
  }

  /** Joins equivalent blocked pops, waits for the probe of one, or else runs the command. */
  private void joinOrRun(IdlePops.Signature signature, boolean sharesProbe) {
    IdlePops idle = context.idlePops();
    IdlePops.PopGroup existing = idle.find(signature);
    if (existing != null && existing.emptyResult != null && !unblocked) {
      popGroup = existing;
      existing.add(park(existing.emptyResult), /* hasRead= */ false);
      return;
    }
    this.signature = signature;
    List<Runnable> probeWaiters = new ArrayList<>();
    List<Runnable> existingProbeWaiters =
        sharesProbe ? idle.probeWaiters.putIfAbsent(signature, probeWaiters) : null;
    if (existingProbeWaiters != null) {
      existingProbeWaiters.add(() -> joinOrRun(signature, /* sharesProbe= */ false));
      return;
    }
    submitToLane(result -> {
      onResult(result);

      if (sharesProbe) {
        idle.probeWaiters.remove(signature);
        probeWaiters.forEach(Runnable::run);
      }
    });
  }

  private void submitToLane(Consumer<JobResult> next) {
    // The permissions may have changed during the wait.
    Invocation call =
        new Invocation(
            command.spec(), arguments, permissions.get(), command.keys(), /* local= */ false, null);
    Job job = new Job(source, List.of(call), database, null, next);
    context
        .lanes()
        .add(
            job.blocking(isProbe, hasBlocked).forWaiter(waiter).duringOutage(this::stepAside),
            null);
  }

  /** Leaves the wait queues, so that those who wait for this command's other keys can go on. */
  private void stepAside() {
    endArrival();
    if (waiter != null && command.keys().size() > 1) {
      leaveWaitQueues();
      hasRetried = true;
    }
  }

  private void onResult(JobResult result) {
    lastResult = result;
    // What the command has to wait for, or null if this run did not block.
    JobResult.Blocked unserved = result.blocked();
    long now = context.environment().nanoTime();
    boolean refused = result.outcome().isTransientFailure();
    failingSinceNanos = refused ? Objects.requireNonNullElse(failingSinceNanos, now) : null;
    if (source.isClosed() || (unblocked && (refused || (unserved != null && waiter == null)))) {
      complete(timeoutReply);
    } else if (result.needsRegularRun()) {
      // The read-only probe could not complete the command.
      isProbe = false;
      submitToLane(this::onResult);
    } else if (failingSinceNanos != null && now - failingSinceNanos < RETRY_NANOS) {
      context.link().fromEngine().execute(onBlocked);
      if (keepsTurnAfter(result.outcome())) {
        submitToLane(this::onResult);
      } else {
        retry();
      }
    } else if (unserved == null) {
      complete(result.reply());
    } else if (waiter != null) {
      // The woken command found its keys empty. It stays parked unless its timeout has passed.
      waiter.foundNothing();
    } else {
      arguments = unserved.retryArguments();
      IdlePops.Signature shared = signature;
      Waiter parked = park(result);
      // BLMOVE cannot join a group. Signatures ignore key order, so a move from a to b would count
      // as equivalent to one from b to a, although each waits only for its source.
      if (shared != null && unserved.condition().keys().equals(command.keys())) {
        popGroup = context.idlePops().getOrCreate(shared, command, database);
        popGroup.emptyResult = result;
        popGroup.add(parked, /* hasRead= */ true);
      }
      // A key may have been written between the command's read and its parking.
      context.waiters().wakeIfChanged(parked);
    }
  }

  /** Returns false if staying in the wait queues could hold up those who need only other keys. */
  private boolean keepsTurnAfter(CommandOutcome failure) {
    return waiter != null
        && (command.keys().size() == 1
            || (failure == CommandOutcome.GROUP_DOWN
                && !context.lanes().needsDownGroup(command.keys())));
  }

  private Waiter park(JobResult empty) {
    Wait wait = Objects.requireNonNull(empty.blocked()).condition();
    if (hasRetried && wait.timeoutMillis() > 0) {
      long spent = TimeUnit.NANOSECONDS.toMillis(context.environment().nanoTime() - startNanos);
      wait = wait.withTimeout(Math.max(1, wait.timeoutMillis() - spent));
    }
    context.link().fromEngine().execute(onBlocked);
    endArrival();
    signature = null;
    lastResult = empty;
    timeoutReply = empty.reply();
    waiter = context.waiters().park(wait, ticket, this);
    return waiter;
  }

  /** Leaves the wait queues, so as not to delay others, and runs again under the same timeout. */
  private void retry() {
    leaveWaitQueues();
    hasRetried = true;
    submitToLane(this::onResult);
  }

  /**
   * Returns whether a read has found the keys empty since the command arrived. A pop that joined a
   * group without reading must not time out before then.
   */
  private boolean isConfirmed() {
    return popGroup == null || !popGroup.unconfirmed.contains(waiter);
  }

  @Override
  public List<ByteString> keys() {
    return command.keys();
  }

  @Override
  public void runAgain() {
    isProbe = false;
    hasBlocked = isConfirmed();
    submitToLane(this::onResult);
  }

  @Override
  public void onTimeout() {
    if (unblocked || isConfirmed()) {
      complete(timeoutReply);
    } else {
      isProbe = true;
      retry();
    }
  }

  /**
   * Ends the wait as if it had timed out, but with the given reply unless that is null. A run in
   * flight may still succeed.
   */
  void unblock(@Nullable Reply reply) {
    timeoutReply = reply == null ? timeoutReply : reply;
    unblocked = true;
    if (source.isClosed()) {
      leaveWaitQueues();
    } else if (waiter != null) {
      waiter.expire();
    }
  }

  private void complete(Reply reply) {
    leaveWaitQueues();
    JobResult result = Objects.requireNonNull(lastResult);
    context.link().fromEngine().execute(() -> onReply.accept(result, reply));
  }

  private void leaveWaitQueues() {
    endArrival();
    Waiter parked = waiter;
    waiter = null;
    if (parked != null) {
      if (popGroup != null) {
        popGroup.remove(parked);
        popGroup = null;
      }
      parked.leave();
    }
  }
}
