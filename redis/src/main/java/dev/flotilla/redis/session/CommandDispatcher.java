package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.job.MultiPosition;
import dev.flotilla.redis.read.ReadPath;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes each started command of one connection to where it runs, and records its reply in the
 * {@link CommandQueue}. Reads go to this event loop's cache, and a single plain SET or INCR goes
 * directly to its group's leader. Everything else is sent as a {@link Job} to the engine loop.
 */
final class CommandDispatcher {
  /** Outlasts the trust in a cached script, with a margin for the differences between clocks. */
  private static final long SCRIPT_FLUSH_NANOS =
      TimeUnit.MILLISECONDS.toNanos(SessionAction.SCRIPT_TRUST_MILLIS + 250);

  private final SessionContext context;

  private final SessionConnection connection;
  private final Supplier<KeyPermissions> permissions;

  private final JobSource source;

  private final CommandQueue queue;
  private final MultiState multi;
  private final boolean allowStaleReads;
  private @Nullable CachedReads unsentReads;
  private @Nullable BlockingJob blocking;

  /** Whether the last blocking command had to wait, so that the next one probably will too. */
  private boolean expectsToBlock = true;

  /**
   * The time of the last reply that did not come from the cache, and so may be newer than it. Stale
   * reads must not use older data.
   */
  private long lastUncachedReplyNanos;

  private int database;

  /** The length of the MULTI whose local commands are running, or -1. */
  private int executingCommands = -1;

  private @Nullable MultiPosition position;

  CommandDispatcher(
      SessionContext context,
      SessionConnection connection,
      Supplier<KeyPermissions> permissions,
      JobSource source,
      CommandQueue queue,
      MultiState multi,
      boolean allowStaleReads) {
    this.context = context;
    this.connection = connection;
    this.permissions = permissions;
    this.source = source;
    this.queue = queue;
    this.multi = multi;
    this.allowStaleReads = allowStaleReads;
    this.lastUncachedReplyNanos = context.environment().nanoTime() - TimeUnit.MINUTES.toNanos(1);
  }

  int database() {
    return multi.database(database);
  }

  int commandsInMulti() {
    return Math.max(executingCommands, multi.queued());
  }

  MultiPosition position() {
    return position != null ? position : new MultiPosition(database(), List.of());
  }

  void reset() {
    multi.end();
    database = 0;
    unblock(null);
  }

  /**
   * Starts a command. {@code mayBypassLanes} means that the connection has no other command that
   * could be batched with this one.
   */
  void start(PendingCommand command, CommandSpec spec, boolean mayBypassLanes) {
    try {
      switch (spec.sessionHandling()) {
        case BEGIN_MULTI -> queue.complete(command, multi.begin(database));
        case EXEC -> exec(command, multi.isOnlyAFlush(), multi.exec());
        case DISCARD -> queue.complete(command, multi.discard());
        case UNWATCH -> queue.complete(command, multi.unwatch());
        case WATCH -> watch(command, invocation(command, spec));
        case SELECT -> {
          database = Arguments.database(command.arguments.get(1));
          queue.complete(command, Reply.OK);
        }
        case FLUSH_DATABASE, FLUSH_ALL_DATABASES ->
            completeAsync(command, flush(spec, command.arguments));
        case FLUSH_SCRIPTS -> flushScripts(command, invocation(command, spec));
        default -> run(command, invocation(command, spec), mayBypassLanes);
      }
    } catch (CommandError e) {
      multi.recordFailure(spec);
      boolean denied = EngineErrors.isPermissionDenied(e.reply());
      queue.complete(
          command, e.reply(), denied ? CommandOutcome.REJECTED : CommandOutcome.ANSWERED);
    }
  }

  private void checkMassDeletion(CommandSpec spec) {
    if (spec.has(CommandFlag.MASS_DELETION) && !permissions.get().mayMassDelete()) {
      connection.onDenied(RedisKeys.prefix(database()), /* write= */ true);
      throw new CommandError(EngineErrors.massDeletionDenied(spec.name()));
    }
  }

  private Invocation invocation(PendingCommand command, CommandSpec spec) {
    checkMassDeletion(spec);
    int maxValueBytes = context.maxValueBytes().getAsInt();
    Invocation call =
        Invocation.of(spec, command.arguments, database(), permissions.get(), maxValueBytes);
    ByteString forbidden = call.forbiddenKey();
    if (forbidden != null) {
      connection.onDenied(forbidden, call.writes());
      throw new CommandError(EngineErrors.NO_PERMISSION);
    }
    return call;
  }

  private void run(PendingCommand command, Invocation call, boolean mayBypassLanes) {
    Consumer<JobResult> onResult =
        result -> {
          // Retry a command such as PING, which failed only because it was batched with others.
          if (!call.spec().needsCluster() && result.outcome().isTransientFailure()) {
            run(command, call, /* mayBypassLanes= */ false);
          } else {
            complete(command, result, result.reply(), /* sentAlone= */ false);
          }
        };
    if (call.spec().has(CommandFlag.BLOCKING)) {
      block(command, call);
    } else if (mayBypassLanes && context.directSets().trySend(call, source, onResult)) {
      queue.makeBarrier(command);
    } else {
      send(command, job(call, onResult));
    }
  }

  private Job job(Invocation call, Consumer<JobResult> onResult) {
    return new Job(source, List.of(call), database, null, context.link().onLoop(onResult));
  }

  private void send(PendingCommand command, Job job) {
    CommandSpec spec = Objects.requireNonNull(command.spec);
    if (spec.needsCluster()) {
      job.inPipeline(queue.pipeline.firstCommand, command.number);
    }
    Runnable add =
        () -> context.lanes().add(job, context.broker().prerequisiteOf(spec, command.arguments));
    context.link().toEngine().execute(add);
  }

  /**
   * Records a finished job's reply, which differs from the result's if a blocked command was
   * unblocked or timed out. {@link PipelineState#shouldReconnect} explains {@code sentAlone}.
   */
  private void complete(PendingCommand command, JobResult result, Reply reply, boolean sentAlone) {
    boolean isResultReply = reply.equals(result.reply());
    CommandOutcome outcome =
        isResultReply ? result.outcome() : CommandOutcome.ANSWERED.unlessTransient(reply);
    // LOADING makes Celery and RQ workers reconnect, whereas TRYAGAIN makes them exit.
    boolean loading =
        outcome == CommandOutcome.GROUP_DOWN
            && queue.size() == 1
            && queue.pipeline.shouldReconnect(sentAlone);
    // The client may resend its whole pipeline, so the later commands must fail too.
    if (isResultReply && result.endsPipeline(source)) {
      queue.pipeline.refuse();
    }
    recordResult(command, result);
    queue.complete(command, loading ? EngineErrors.LOADING : reply, outcome);
  }

  private void recordResult(PendingCommand command, JobResult result) {
    command.result = result;
    if (!result.outcome().isTransientFailure()) {
      queue.pipeline.recordKeyAccess();
    }
    JobResult.Access denial = result.deniedAccess();
    if (denial != null) {
      connection.onDenied(denial.key(), denial.write());
    }
  }

  void completeAsync(PendingCommand command, CompletableFuture<Reply> future) {
    CompletableFuture<Reply> safe = future.exceptionally(_ -> EngineErrors.INTERNAL);
    LoopFutures.thenAccept(
        safe,
        safe.isDone() ? Runnable::run : context.link().loop(),
        reply -> queue.complete(command, reply, CommandOutcome.ANSWERED.unlessTransient(reply)));
  }

  private CompletableFuture<Reply> flush(CommandSpec spec, List<ByteString> arguments) {
    checkMassDeletion(spec);
    boolean allDatabases = spec.sessionHandling() == SessionAction.FLUSH_ALL_DATABASES;
    List<KeyInterval> ranges = new ArrayList<>();
    for (int number : Arguments.flushedDatabases(allDatabases, arguments, database)) {
      KeyInterval range = KeyInterval.ofPrefix(RedisKeys.prefix(number));
      if (!permissions.get().mayWrite(range)) {
        connection.onDenied(range.start(), /* write= */ true);
        throw new CommandError(EngineErrors.NO_PERMISSION);
      }
      ranges.add(range);
    }
    if (!permissions.get().auditMassDeletion(Arguments.describeFlush(allDatabases, database))) {
      return CompletableFuture.completedFuture(
          Reply.error("TRYAGAIN the audit log cannot be written"));
    }
    queue.pipeline.recordKeyAccess();
    return context.callOnEngine(() -> context.listing().delete(ranges));
  }

  private void flushScripts(PendingCommand command, Invocation call) {
    Consumer<JobResult> onResult =
        result -> complete(command, result, result.reply(), /* sentAlone= */ false);
    send(command, job(call, afterScriptCachesExpire(onResult)));
  }

  private Consumer<JobResult> afterScriptCachesExpire(Consumer<JobResult> onResult) {
    return result -> {
      if (result.reply() instanceof Reply.Failure || !connection.mayHaveOtherBalancers()) {
        onResult.accept(result);
      } else {
        context
            .environment()
            .after(SCRIPT_FLUSH_NANOS, context.link().loop(), () -> onResult.accept(result));
      }
    };
  }

  // ---- blocking commands ----

  private void block(PendingCommand command, Invocation call) {
    BiConsumer<JobResult, Reply> onReply =
        (result, reply) -> {
          blocking = null;
          expectsToBlock = queue.isBlocked();
          complete(command, result, reply, /* sentAlone= */ true);
        };
    BlockingJob job =
        new BlockingJob(context, source, permissions, call, database, queue::block, onReply);
    boolean likelyToBlock = expectsToBlock;
    IdlePops.Signature signature = IdlePops.Signature.of(call);
    blocking = job;
    context.link().toEngine().execute(() -> job.start(likelyToBlock, signature));
  }

  /**
   * Ends the blocking command with the given reply, or as if it had timed out if the reply is null.
   * Returns false if there is no blocking command.
   */
  boolean unblock(@Nullable Reply reply) {
    BlockingJob job = blocking;
    blocking = null;
    if (job != null) {
      context.link().toEngine().executeAndFlush(() -> job.unblock(reply));
    }
    return job != null;
  }

  // ---- MULTI ----

  private void watch(PendingCommand command, Invocation call) {
    multi.checkWatch(call);
    Consumer<JobResult> onResult =
        result ->
            context
                .watchMarks()
                .mark(
                    result.unmarkedKeys,
                    result.watchedRevisions(),
                    () -> {
                      multi.watch(result.watchedRevisions());
                      if (result.reply() instanceof Reply.Failure) {
                        multi.recordFailure(call.spec());
                      }
                      complete(command, result, result.reply(), /* sentAlone= */ false);
                    });
    send(command, job(call, onResult));
  }

  void addToMulti(PendingCommand command, CommandSpec spec, boolean local) {
    try {
      if (spec.has(CommandFlag.NO_MULTI)
          || spec.has(CommandFlag.FEEDS_CONNECTION)
          || command.changesSubscriptions()) {
        throw new CommandError("ERR Command not allowed inside a transaction");
      }
      Invocation call =
          local ? Invocation.local(spec, command.arguments) : invocation(command, spec);
      queue.complete(command, multi.add(call));
    } catch (CommandError e) {
      queue.complete(command, multi.reject(spec, e.reply()), CommandOutcome.REJECTED);
    }
  }

  private void exec(PendingCommand command, boolean isOnlyAFlush, MultiState.Exec exec) {
    Reply abort = exec.abortReply();
    if (abort != null) {
      queue.complete(command, abort);
      return;
    }
    command.transaction = exec.queue().commands();
    if (isOnlyAFlush) {
      execFlush(command, exec.queue().commands().getFirst());
      return;
    }
    KeyPermissions current = permissions.get();
    List<Invocation> calls = exec.queue().commands();
    calls.replaceAll(call -> call.withPermissions(current));
    boolean flushesScripts = exec.queue().flushesScripts();
    if (exec.queue().changesSession() || flushesScripts) {
      queue.makeBarrier(command);
    }
    Consumer<JobResult> onResult =
        result -> {
          if (command.isBarrier && result.reply() instanceof Reply.Array replies) {
            recordResult(command, result);
            completeAsync(command, runLocalCommands(calls, replies, result));
          } else {
            complete(command, result, result.reply(), /* sentAlone= */ true);
          }
        };
    Consumer<JobResult> onLoop =
        context.link().onLoop(flushesScripts ? afterScriptCachesExpire(onResult) : onResult);
    send(command, new Job(source, calls, database, exec.watched(), onLoop));
  }

  /** Libraries wrap pipelines in a MULTI, which need not make their flush list the keys. */
  private void execFlush(PendingCommand command, Invocation call) {
    try {
      completeAsync(
          command,
          flush(call.spec(), call.arguments())
              .thenApply(reply -> reply instanceof Reply.Failure ? reply : Reply.array(reply)));
    } catch (CommandError e) {
      queue.complete(command, Reply.array(e.reply()));
    }
  }

  /** Runs the local commands of a committed MULTI, and shows each the state at its position. */
  private CompletableFuture<Reply> runLocalCommands(
      List<Invocation> calls, Reply.Array replies, JobResult result) {
    Iterator<MultiPosition> positions = result.localPositions.iterator();
    executingCommands = calls.size();
    return LocalReplies.fill(calls, replies, call -> runLocal(call, positions.next()))
        .whenComplete((_, _) -> {
          executingCommands = -1;
          position = null;
          database = result.database();
        });
  }

  private CompletableFuture<Reply> runLocal(Invocation call, MultiPosition position) {
    database = position.database();
    this.position = position;
    return source.isClosed()
        ? new CompletableFuture<>()
        : LoopFutures.toLoop(
            connection.runLocal(call.spec(), call.arguments()), context.link().loop());
  }

  // ---- reads from the cache ----

  boolean hasUnsentReads() {
    return unsentReads != null;
  }

  /** Adds a read to the batch that {@link #sendReads} starts. */
  void addRead(PendingCommand command, CommandSpec spec) {
    try {
      Invocation call = invocation(command, spec);
      unsentReads = unsentReads == null ? new CachedReads() : unsentReads;
      unsentReads.commands.add(command);
      unsentReads.calls.add(call);
    } catch (CommandError e) {
      queue.complete(command, e.reply(), CommandOutcome.REJECTED);
    }
  }

  /** Starts the collected reads, or returns false if there are none. */
  boolean sendReads(boolean tracksKeys) {
    CachedReads reads = unsentReads;
    if (reads == null) {
      return false;
    }
    unsentReads = null;
    queue.makeBarrier(reads.commands.getLast());
    // EXEC checks only for changes since the WATCH, so it would not notice that the client had read
    // an even older value, and an update would be lost. With CLIENT TRACKING, the invalidation of a
    // stale value may already have been sent, so the client would cache that value indefinitely.
    boolean mayBeStale = allowStaleReads && !multi.watchesKeys() && !tracksKeys;
    OptionalLong notBefore =
        mayBeStale ? OptionalLong.of(lastUncachedReplyNanos) : OptionalLong.empty();
    context.reads().start(reads.calls, database, notBefore, reads);
    return true;
  }

  /** Records that a reply is being sent, so that later stale reads see all that it reflects. */
  void recordReply(PendingCommand command) {
    if (allowStaleReads && !command.isFromCache) {
      lastUncachedReplyNanos = context.environment().nanoTime();
    }
  }

  /** A batch of cached reads. They take effect at one instant, which preserves their order. */
  private final class CachedReads implements ReadPath.Listener {
    final List<PendingCommand> commands = new ArrayList<>(Math.min(queue.size(), 64));
    final List<Invocation> calls = new ArrayList<>(Math.min(queue.size(), 64));

    @Override
    public void onReplies(List<Reply> replies, IntToLongFunction changeRevisions) {
      int keyIndex = 0;
      for (int i = 0; i < commands.size(); i++) {
        PendingCommand command = commands.get(i);
        command.reply = replies.get(i);
        command.isFromCache = true;
        if (command.trackedReads != null) {
          for (ByteString key : calls.get(i).keys()) {
            // CLIENT TRACKING needs the revision at which each key's value or expiry last changed.
            command.trackedReads.fromCache().put(key, changeRevisions.applyAsLong(keyIndex++));
          }
        }
      }
      queue.pipeline.recordKeyAccess();
      queue.complete(commands.getLast(), replies.getLast());
    }

    @Override
    public void onCacheMiss() {
      for (int i = 0; i < commands.size() && !source.isClosed(); i++) {
        PendingCommand read = commands.get(i);
        Job job =
            job(
                calls.get(i),
                result -> complete(read, result, result.reply(), /* sentAlone= */ false));
        send(read, job.afterCacheMiss());
      }
    }
  }
}
