package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.tracking.InvalidationInbox;
import dev.flotilla.redis.tracking.Tracker;
import dev.flotilla.redis.tracking.TrackingMode;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The per-connection side of CLIENT TRACKING. The table of tracked keys belongs to the engine loop,
 * so a reply is delayed until that loop has registered the keys that were read. If such a key has
 * changed meanwhile, its invalidation directly follows the reply, because both pass through one
 * ordered {@link PushChannel}. The methods of {@link InvalidationInbox} are called on the engine
 * loop, and all others on the connection's event loop.
 */
public final class SessionTracking implements InvalidationInbox {
  /**
   * The information needed to register a command's reads.
   *
   * @param clock the {@code TrackedKeys#clock} when the command started
   * @param fromCache collects the keys served from the read cache, with their change revisions
   * @param cachingOverride whether CLIENT CACHING preceded the command
   */
  record Reads(
      long clock, Map<ByteString, Long> fromCache, boolean cachingOverride, boolean isExec) {}

  private static final Reply INVALIDATE = Reply.bulk("invalidate");
  private static final Reply MESSAGE = Reply.bulk("message");
  private static final Reply CHANNEL = Reply.bulk("__redis__:invalidate");
  private static final Reply REDIRECT_BROKEN = Reply.bulk("tracking-redir-broken");

  /**
   * The clock value for a MULTI that started with tracking off, and may turn it on. Changes to its
   * keys may have gone unnoticed, so the client's whole cache is invalidated afterwards.
   */
  private static final long UNTRACKED = -1;

  private final SessionContext context;
  private final SessionConnection connection;

  private final JobSource source;

  private final PushChannel channel;
  private final BooleanSupplier isSubscriber;

  /** The engine loop's side of the tracking, or null if tracking is off. */
  private @Nullable Tracker tracker;

  private @Nullable TrackingMode mode;
  private Tracker.@Nullable Redirect redirect;
  private boolean cachingOverride;

  /** The sequence number of the last command whose reads were registered. */
  private long lastRegistered;

  /** Whether another connection has ever redirected its invalidations here. Any loop sets it. */
  private volatile boolean isRedirectTarget;

  /** The sequence number of the last command that had arrived when a PING last had to wait. */
  private long caughtUpThrough;

  private final RunningWrites runningWrites;

  SessionTracking(
      SessionContext context,
      SessionConnection connection,
      JobSource source,
      PushChannel channel,
      BooleanSupplier isSubscriber) {
    this.context = context;
    this.connection = connection;
    this.source = source;
    this.channel = channel;
    this.isSubscriber = isSubscriber;
    this.runningWrites = new RunningWrites(context);
  }

  /** Returns the tracking mode, or null if tracking is off. */
  public @Nullable TrackingMode mode() {
    return mode;
  }

  public Tracker.@Nullable Redirect redirect() {
    return redirect;
  }

  /**
   * Turns tracking on, or changes its mode. The future completes with true once the watch on key
   * changes is running, or with false after a timeout.
   */
  public CompletableFuture<Boolean> turnOn(
      TrackingMode newMode, Tracker.@Nullable Redirect newRedirect) {
    if (source.isClosed()) {
      return CompletableFuture.completedFuture(false);
    }
    Tracker activeTracker =
        tracker != null ? tracker : new Tracker(context.trackedKeys(), this, newMode);
    tracker = activeTracker;
    mode = newMode;
    redirect = newRedirect;
    if (newRedirect != null && newRedirect.inbox() instanceof SessionTracking target) {
      target.isRedirectTarget = true;
    }
    return context.callOnEngine(() -> {
      activeTracker.start(newMode, newRedirect);
      source.setTracking(/* enabled= */ true, activeTracker.originTag());
      return context.trackedKeys().awaitWatch();
    });
  }

  /** Sets the mode of a connection that can read no keys, and so needs no tracker. */
  public void turnOnWithoutKeys(TrackingMode newMode, Tracker.@Nullable Redirect newRedirect) {
    mode = new TrackingMode(newMode.scope(), Collections.emptyNavigableSet(), newMode.noLoop());
    redirect = newRedirect;
  }

  public void turnOff() {
    if (tracker != null) {
      context.link().toEngine().execute(() -> source.setTracking(/* enabled= */ false, 0));
      context.link().toEngine().executeAndFlush(tracker::close);
    }
    tracker = null;
    mode = null;
    redirect = null;
    cachingOverride = false;
  }

  /**
   * Returns whether a PING must wait for {@link #catchUp}. As in Redis, its reply follows the
   * invalidations of all writes that were answered before it was sent.
   */
  boolean mustCatchUpFor(PendingCommand ping) {
    return ping.number > caughtUpThrough
        && (isRedirectTarget || (tracker != null && redirect == null));
  }

  /** Runs the action after the invalidations that are due for all commands up to this number. */
  void catchUp(long lastReceived, Runnable action) {
    caughtUpThrough = lastReceived;
    context
        .link()
        .toEngine()
        .execute(() -> context.trackedKeys().catchUp(this, () -> channel.send(action)));
  }

  /** Implements CLIENT CACHING, which overrides OPTIN or OPTOUT for the next command or MULTI. */
  public void setCachingOverride() {
    cachingOverride = true;
  }

  public boolean hasCachingOverride() {
    return cachingOverride;
  }

  /**
   * Prepares to track the reads of a command that has just started. With {@code keepsOverride}, a
   * preceding CLIENT CACHING stays in effect, as for a local command or in an open MULTI.
   */
  void onStarted(PendingCommand command, CommandSpec spec, boolean keepsOverride) {
    boolean isExec = spec.sessionHandling() == SessionAction.EXEC;
    // An EXEC is a barrier if its MULTI may change connection state, such as tracking.
    if (tracker != null || (isExec && command.isBarrier)) {
      long clock = tracker == null ? UNTRACKED : context.trackedKeys().clock();
      command.trackedReads = new Reads(clock, new LinkedHashMap<>(), cachingOverride, isExec);
      cachingOverride &= keepsOverride;
      if (command.reply == null) { // not merely queued in a MULTI
        runningWrites.add(command.number, spec, command.arguments);
        command.transaction.forEach(
            call -> runningWrites.add(command.number, call.spec(), call.arguments()));
      }
    }
  }

  /** Registers the keys of the completed commands at the head of the queue, in order. */
  void registerCompleted(CommandQueue queue) {
    PendingCommand command = queue.head();
    while (command != null
        && command.trackedReads != null
        && command.reply != null
        && command.number > lastRegistered) {
      lastRegistered = command.number;
      register(queue, command, command.trackedReads);
      command = command.next;
    }
  }

  private void register(CommandQueue queue, PendingCommand command, Reads reads) {
    // A CLIENT CACHING inside a MULTI runs only after the transaction has committed, so it was not
    // captured when the EXEC started.
    boolean overrideInMulti = reads.isExec && cachingOverride;
    cachingOverride &= !overrideInMulti;
    JobResult result = command.result;
    Tracker activeTracker = tracker;
    if (activeTracker == null || mode == null || (result == null && !command.isFromCache)) {
      command.trackedReads = null;
      return;
    }
    boolean shouldTrack =
        switch (mode.scope()) {
          case ALL_READS, BROADCAST -> true;
          case OPT_IN -> reads.cachingOverride || overrideInMulti;
          case OPT_OUT -> !reads.cachingOverride;
        };
    Map<ByteString, Long> read = result == null ? reads.fromCache : result.keysRead();
    Map<ByteString, Long> changed = result == null ? Map.of() : result.keysChanged();
    Runnable sendReply =
        () -> {
          command.trackedReads = null;
          queue.complete(command, command.reply(), command.outcome);
        };
    Runnable onEngine =
        () -> {
          channel.send(sendReply);
          if (reads.clock == UNTRACKED) {
            activeTracker.invalidateAll();
          } else {
            activeTracker.onReply(reads.clock, shouldTrack ? read : Map.of(), changed);
          }
        };
    context.link().toEngine().execute(onEngine);
  }

  void onReplySent(PendingCommand command) {
    runningWrites.onReplySent(command.number);
  }

  @Override
  public boolean mayRead(KeyInterval keys) {
    return channel.mayRead(keys);
  }

  @Override
  public boolean isClosed() {
    return source.isClosed();
  }

  @Override
  public void invalidate(Broadcast shared, boolean redirected) {
    Reply names = shared.messages.getFirst();
    Runnable send =
        () -> {
          if (connection.version() == RespVersion.RESP3) {
            connection.push(new Broadcast(new Reply.Push(List.of(INVALIDATE, names)), shared));
          } else if (redirected && isSubscriber.getAsBoolean()) {
            connection.push(
                new Broadcast(new Reply.Push(List.of(MESSAGE, CHANNEL, names)), shared));
          }
        };
    channel.push(shared.heapBytes, () -> runningWrites.sendInOrder(names, send));
  }

  @Override
  public void redirectBroken(long id) {
    Reply message = new Reply.Push(List.of(REDIRECT_BROKEN, Reply.integer(id)));
    channel.push(
        RespEncoder.heapBytes(RespVersion.RESP3, message),
        () -> {
          if (connection.version() == RespVersion.RESP3) {
            connection.push(message);
          }
        });
  }
}
