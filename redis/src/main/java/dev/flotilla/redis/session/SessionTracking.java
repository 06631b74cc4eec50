package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.lane.Invocation;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.lane.JobSource;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.tracking.InvalidationInbox;
import dev.flotilla.redis.tracking.Tracker;
import dev.flotilla.redis.tracking.TrackingMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A connection's part in tracking keys. It has this from its first use on, and stays joined to the
 * engine, which may call it at any time.
 */
public final class SessionTracking implements InvalidationInbox {

  /**
   * What is known of a command when it starts.
   *
   * @param cached gets the stored keys that the cache has answered, with their change revisions
   * @param chosen whether CLIENT CACHING has come before it
   */
  record Start(long clock, Map<ByteString, Long> cached, boolean chosen, boolean isExec) {}

  private final SessionContext context;
  private final SessionPeer peer;
  private final JobSource caller;
  private final SessionSubscriptions subscriptions;
  private @Nullable Tracker tracker;
  private boolean chosen;
  private boolean closed;

  SessionTracking(
      SessionContext context,
      SessionPeer peer,
      JobSource caller,
      SessionSubscriptions subscriptions) {
    this.context = context;
    this.peer = peer;
    this.caller = caller;
    this.subscriptions = subscriptions;
  }

  /** Null while tracking is off. */
  public @Nullable Tracker tracker() {
    return tracker;
  }

  /** Turns it on, or changes it. The result completes when changes should be arriving. */
  public CompletableFuture<Boolean> turnOn(TrackingMode mode, Tracker.@Nullable Redirect redirect) {
    if (closed) {
      return CompletableFuture.completedFuture(false);
    }
    Tracker on =
        tracker != null
            ? tracker
            : context.trackedKeys().add(this, mode, context.random().nextLong());
    tracker = on;
    on.change(mode, redirect);
    caller.setTracking(true, on.mark());
    return context.trackedKeys().awaitWatch();
  }

  public void turnOff() {
    if (tracker != null) {
      tracker.close();
      tracker = null;
    }
    chosen = false;
    caller.setTracking(false, 0);
  }

  /** The next command, or the next MULTI, is the exception to OPTIN or OPTOUT. */
  public void chooseNext() {
    chosen = true;
  }

  public boolean isNextChosen() {
    return chosen;
  }

  /**
   * Call it once a command has its slot.
   *
   * @param keepsChoice whether it is a command about the connection, or leaves a MULTI open
   */
  void started(ReplyQueue.Slot slot, CommandSpec spec, boolean keepsChoice) {
    if (tracker != null) {
      slot.start =
          new Start(
              tracker.now(), new LinkedHashMap<>(), chosen, spec.action() == SessionAction.EXEC);
      chosen &= keepsChoice;
    }
  }

  /** Call it before the cache's replies to these commands leave. */
  static void noteReads(
      List<ReplyQueue.Slot> slots, List<Invocation> commands, IntToLongFunction changeRevisions) {
    int index = 0;
    for (int i = 0; i < slots.size(); i++) {
      Start start = Objects.requireNonNull(slots.get(i).start);
      for (ByteString key : commands.get(i).keys()) {
        start.cached.put(key, changeRevisions.applyAsLong(index++));
      }
    }
  }

  /** Call it right after a reply. */
  void replied(ReplyQueue.Slot slot) {
    Tracker on = tracker;
    Start start = slot.start;
    JobResult result = slot.result;
    if (on == null) {
      return;
    }
    if (start == null) {
      if (result != null) {
        on.forgetAll(); // its MULTI has turned tracking on, and its reads have left no trace
      }
      return;
    }
    // CLIENT CACHING inside a MULTI runs after the commit.
    boolean chosenInside = start.isExec && chosen;
    chosen &= !chosenInside;
    boolean wanted =
        switch (on.mode().choice()) {
          case ALL_READS, BROADCAST -> true;
          case OPT_IN -> start.chosen || chosenInside;
          case OPT_OUT -> !start.chosen;
        };
    Map<ByteString, Long> read = result == null ? start.cached : result.keysRead();
    on.replied(
        start.clock, wanted ? read : Map.of(), result == null ? List.of() : result.keysChanged());
  }

  void close() {
    closed = true;
    turnOff();
  }

  @Override
  public Subscriber.Connection connection() {
    return peer;
  }

  @Override
  public RespVersion version() {
    return peer.version();
  }

  @Override
  public boolean isSubscriber() {
    return subscriptions.isSubscriber();
  }

  @Override
  public boolean isClosed() {
    return closed;
  }
}
