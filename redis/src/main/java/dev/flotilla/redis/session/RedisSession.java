package dev.flotilla.redis.session;

import dev.flotilla.common.admission.Presence;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.job.MultiPosition;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.KeyPermissions;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts the commands of one connection and sends their replies, both in arrival order. Most
 * commands start immediately, but a barrier, such as WATCH or BLPOP, waits for all earlier
 * commands, and later ones wait for it. {@link PipelineState} decides which are refused. A session
 * is confined to its connection's event loop.
 */
public final class RedisSession {
  private final SessionContext context;
  private final SessionConnection connection;

  public final JobSource source = new JobSource();

  private final MultiState multi;
  private final CommandQueue queue;
  private final SessionSubscriptions subscriptions;
  private final SessionTracking tracking;
  private final CommandDispatcher dispatcher;

  /** Prevents reentrant calls of {@link #advance}. */
  private boolean advancing;

  /** The sequence number of the latest command that the read cache cannot serve. */
  private long lastUncacheable;

  /**
   * Creates a session. {@code permissions} may be called from any thread. {@code allowStaleReads}
   * is a setting of the port that the client connected to.
   */
  public RedisSession(
      SessionContext context,
      SessionConnection connection,
      Supplier<KeyPermissions> permissions,
      boolean allowStaleReads) {
    this.context = context;
    this.connection = connection;
    this.multi = new MultiState(context.inputLimits(), context.events());
    this.queue = new CommandQueue(connection, this::advance);
    Supplier<PushChannel> channels =
        () -> new PushChannel(context.link(), connection, queue, permissions);
    this.subscriptions = new SessionSubscriptions(context, queue, channels);
    this.tracking =
        new SessionTracking(
            context, connection, source, channels.get(), subscriptions::isSubscriber);
    this.dispatcher =
        new CommandDispatcher(
            context, connection, permissions, source, queue, multi, allowStaleReads);
  }

  /** Queues a command, which does not start until {@link #advance} is called. */
  public void submit(PendingCommand command) {
    if (source.isClosed()) {
      return;
    }
    if (!continuesPipeline()) {
      source.caller = connection.callerName();
      queue.pipeline.begin(queue.lastNumber() + 1);
    }
    queue.add(command);
    CommandSpec spec = command.spec;
    if (spec == null || !spec.isCacheable() || !spec.accepts(command.arguments.size())) {
      lastUncacheable = command.number;
    }
  }

  /** Keeps a queued command and later ones from starting, until the returned callback runs. */
  public Runnable pause(PendingCommand command) {
    command.isPaused = true;
    return () -> {
      command.isPaused = false;
      advance();
    };
  }

  /**
   * Records that the client has closed its side of the connection, and so may be gone. Queued
   * commands still run, but are cancelled if failures delay them for long. The client has then
   * probably timed out and resent them on a new connection, so they would run twice.
   */
  public void endInput(Presence how) {
    source.endInput(how);
  }

  /** Refuses the rest of the pipeline and returns true, if all queued commands are reads. */
  public boolean refuseRestIfReadOnly() {
    for (PendingCommand queued = queue.head(); queued != null; queued = queued.next) {
      if (!queued.isReadOnly()) {
        return false;
      }
    }
    queue.pipeline.refuse();
    return true;
  }

  /** Returns whether a command submitted at this point would be refused. */
  public boolean isRefusing() {
    return queue.pipeline.isRefused() && continuesPipeline();
  }

  /** Returns whether the next command belongs to the current pipeline. */
  private boolean continuesPipeline() {
    return queue.size() > 0
        || connection.continuesPipeline()
        || (queue.pipeline.isRefused() && source.hasEndedInput());
  }

  /**
   * Closes the session, and drops the commands that have not started. Started commands may still
   * take effect, but a blocking command only if its commit has already been sent.
   */
  public void close() {
    source.close();
    queue.clear();
    reset();
  }

  /** Ends a MULTI, the watches, the subscriptions and tracking, and selects database 0. */
  public void reset() {
    dispatcher.reset();
    subscriptions.close();
    tracking.turnOff();
  }

  /** Ends a blocked command as if timed out, or with an error. Returns false if there is none. */
  public boolean unblock(boolean asError) {
    return queue.isBlocked() && dispatcher.unblock(asError ? BlockingJob.UNBLOCKED : null);
  }

  /** Returns a future for when the subscriptions that a reset has ended are no longer counted. */
  public CompletableFuture<?> whenSubscribersAreCounted() {
    return subscriptions.whenCounted();
  }

  public int watchedKeyCount() {
    return multi.watchedKeyCount();
  }

  public SessionTracking tracking() {
    return tracking;
  }

  public Subscriber.Counts subscriptions() {
    return subscriptions.counts;
  }

  /** Returns the database for the next command, taking queued SELECTs into account. */
  public int database() {
    return dispatcher.database();
  }

  /** Returns the number of commands in the open MULTI, or -1 if there is none. */
  public int queuedInMulti() {
    return multi.queued();
  }

  /** Like {@link #queuedInMulti}, but a MULTI also counts while its local commands run. */
  public int commandsInMulti() {
    return dispatcher.commandsInMulti();
  }

  /** Returns the running local command's position, which nothing follows outside a MULTI. */
  public MultiPosition position() {
    return dispatcher.position();
  }

  /** Returns the estimated memory of the open MULTI and the watched keys. */
  public long retainedBytes() {
    return multi.heapBytes();
  }

  /** Says how much of the input is reserved already, so that no job reserves it again. */
  public void setLargeInputBytes(long bytes) {
    if (source.largeInputBytes != bytes) {
      source.largeInputBytes = bytes;
    }
  }

  public boolean hasReplied() {
    return queue.lastNumber() > queue.size();
  }

  public int pendingCount() {
    return queue.size();
  }

  public boolean isChangingSubscriptions() {
    PendingCommand oldest = queue.head();
    return oldest != null && oldest.changesSubscriptions();
  }

  /** Sends the replies that are ready, and starts the commands that need not wait. */
  public void advance() {
    if (advancing) {
      return;
    }
    advancing = true;
    try {
      boolean progress = true;
      while (progress && !source.isClosed()) {
        progress = sendReply() || startNext() || dispatcher.sendReads(tracking.mode() != null);
      }
    } finally {
      advancing = false;
    }
  }

  private boolean sendReply() {
    tracking.registerCompleted(queue);
    PendingCommand completed = queue.poll();
    if (completed != null) {
      dispatcher.recordReply(completed);
      connection.reply(completed);
      tracking.onReplySent(completed);
    }
    return completed != null;
  }

  private boolean startNext() {
    PendingCommand command = queue.nextToStart();
    if (command == null) {
      return false;
    }
    CommandSpec spec = command.spec;
    Reply dropError = command.dropError;
    if (dropError == null && spec != null && spec.accepts(command.arguments.size())) {
      return tryToStart(command, spec);
    }
    queue.start(command);
    if (command.isOversized && dropError instanceof Reply.Failure failure) {
      queue.complete(command, multi.rejectOversized(spec, failure), CommandOutcome.REJECTED);
    } else if (dropError != null) {
      reject(command, null, dropError);
    } else {
      reject(command, spec, context.table().invalidCallError(command.arguments));
    }
    return true;
  }

  /** Completes a command without executing it, and makes an open MULTI fail. */
  private void reject(PendingCommand command, @Nullable CommandSpec spec, Reply reply) {
    queue.complete(command, multi.reject(spec, reply), CommandOutcome.ofUnexecuted(reply));
  }

  private boolean tryToStart(PendingCommand command, CommandSpec spec) {
    // Reads that may be served from the cache are collected ("unsent") and started together. They
    // need a round trip to the nodes to confirm that the cache is current, for which a later write
    // would have to wait. So reads pipelined before a write skip the cache, and run in one batch
    // with the write.
    boolean cached =
        lastUncacheable < command.number
            && !multi.isOpen()
            && (queue.started() == 0 || dispatcher.hasUnsentReads());
    boolean local = !cached && connection.isLocal(spec);
    boolean joinsMulti = multi.isOpen() && !spec.has(CommandFlag.NOT_QUEUED_IN_MULTI);
    boolean flushes = spec.sessionHandling() == SessionAction.EXEC && multi.isOnlyAFlush();
    boolean barrier = !joinsMulti && (local || flushes || spec.has(CommandFlag.BARRIER));
    if ((!cached && dispatcher.hasUnsentReads())
        || (barrier && !queue.mayStartAsBarrier(command))) {
      return false;
    }
    if (spec.sessionHandling() == SessionAction.PING && tracking.mustCatchUpFor(command)) {
      tracking.catchUp(queue.lastNumber(), pause(command));
      return false;
    }
    Reply refusal =
        queue.pipeline.mustRefuse(spec)
            ? EngineErrors.PIPELINE_REFUSED
            : connection.admit(spec, command);
    if (source.isClosed() || (refusal != null && trySuppressError(command, spec, refusal))) {
      return false;
    }
    queue.start(command);
    if (barrier) {
      queue.makeBarrier(command);
    }
    if (refusal == null
        && subscriptions.isSubscriber()
        && connection.version() == RespVersion.RESP2) {
      refusal = PubSubCommands.replyWhileSubscribed(spec, command.arguments);
    }
    if (refusal != null) {
      multi.recordFailure(spec);
      reject(command, spec, refusal);
    } else if (cached) {
      dispatcher.addRead(command, spec);
    } else if (joinsMulti) {
      dispatcher.addToMulti(command, spec, local);
    } else if (local) {
      dispatcher.completeAsync(command, connection.runLocal(spec, command.arguments));
    } else if (command.changesSubscriptions()) {
      subscriptions.change(command, spec);
    } else {
      // The last argument lets the connection's only command bypass batching.
      dispatcher.start(command, spec, queue.size() == 1 && tracking.mode() == null);
    }
    // The last argument keeps a preceding CLIENT CACHING in effect.
    tracking.onStarted(command, spec, local || multi.isOpen());
    return true;
  }

  /**
   * Withholds a transient error from a blocking command, a MULTI or a subscription change, because
   * it would make task queue workers exit and subscribers stop listening. The command is retried
   * until {@code tryPause} reports that its time is used up, after which a subscriber is
   * disconnected. Returns whether the error is withheld.
   */
  private boolean trySuppressError(PendingCommand command, CommandSpec spec, Reply error) {
    if (!EngineErrors.isTransient(error) || queue.pipeline.mustRefuse(spec)) {
      return false;
    }
    if (!source.hasEndedInput() && queue.pipeline.tryPause(spec, multi.queued())) {
      Runnable resume = pause(command);
      Runnable retry =
          () -> {
            if (source.hasEndedInput()) {
              queue.pipeline.refuse();
            }
            resume.run();
          };
      context.environment().after(PipelineState.PAUSE_NANOS, context.link().loop(), retry);
    } else if (command.changesSubscriptions() && !multi.isOpen()) {
      command.isPaused = true;
      connection.disconnect(Subscriber.DisconnectReason.SUBSCRIBE_TIMEOUT);
    }
    return command.isPaused;
  }
}
