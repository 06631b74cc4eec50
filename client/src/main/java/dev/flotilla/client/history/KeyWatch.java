package dev.flotilla.client.history;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.scan.EpochRound;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A watch on a range of the keys that are spread over the groups by slot. Each key's changes arrive
 * once and in order, even when its slot migrates to another group. There is no order across keys.
 *
 * <p>The position is one log index per group. These rules keep it correct when the layout (the
 * groups, their members and the owner of each slot) changes:
 *
 * <ul>
 *   <li>A group that gains slots has a marker in its history, naming the source group and the index
 *       at which the source froze the slots (stopped writing to them). The watch pauses at the
 *       marker until it has read the source that far.
 *   <li>A group that the position lacks was created later, and is read from its start.
 *   <li>A removed group stays in the position. If the watch had not read that group up to its last
 *       freeze, the watch has missed changes.
 *   <li>A position beyond the end of a group's log refers to a different log, such as the one
 *       before a restore, so the watch has missed changes.
 * </ul>
 */
public final class KeyWatch {
  /** Interval at which a watch reports its position, so that an idle client can resume there. */
  private static final long PROGRESS_NANOS = 10_000_000_000L;

  /** A new watch waits this long for all groups. Then it begins with those that have answered. */
  private static final long START_TIMEOUT_NANOS = 1_000_000_000L;

  /** The bounds of the polling interval while waiting for a position to be reached. */
  private static final long MIN_POLL_NANOS = 1_000_000L;

  private static final long MAX_POLL_NANOS = 250_000_000L;

  /** The position in a group in which the watch has not begun. A watch cannot resume from it. */
  private static final long NOT_BEGUN = 0;

  /** Receives a watch's events on the event loop. */
  public interface Listener {
    /** If this returns false, the listener must call {@link #resume} later. */
    boolean isReady();

    /**
     * Delivers changes.
     *
     * @param changes at least one change, all from one group; an event's version field holds the
     *     key's revision
     * @param position the position from which a later watch resumes after these changes
     */
    void onChanges(List<Event> changes, WatchPosition position);

    /** Reports that all changes up to this position have been delivered. */
    void onProgress(WatchPosition position);

    /**
     * Reports that some changes cannot be delivered. {@link #onResumedAfterLoss} follows when all
     * groups have reported their current positions.
     */
    default void onChangesLost(String reason) {}

    /** Reports that a balancer has refused to go on with the watch, which loses later changes. */
    default void onRefused(FailureCode code, String reason) {
      onChangesLost(reason);
    }

    /**
     * Reports that changes before this position are lost. To recover, the client lists the keys
     * again and applies the changes that follow.
     */
    void onResumedAfterLoss(WatchPosition position);

    /**
     * Returns whether the watch may continue, which requires that the caller may still read the
     * keys. Checked before each delivery, and when idle.
     */
    default boolean mayContinue() {
      return true;
    }

    /** Reports that the watch has ended because of shutdown, a failure or a revoked permission. */
    void onEnded();
  }

  private final KeyWatches watches;

  private final Feeds feeds;

  private final TaskLoop loop;

  /** Wraps each progress report, so that an exception does not prevent the next one. */
  private final PeriodicTask progress;

  private final KeyInterval range;
  private final Optional<WatchPosition> from;
  private final Listener listener;

  /** The next log index by group, including removed groups and those not yet known here. */
  private final SortedMap<Integer, Long> positions = new TreeMap<>();

  /** The watches on the current groups, by group id. */
  private final SortedMap<Integer, GroupWatch> groupWatches = new TreeMap<>();

  /**
   * The running query for the position of a new watch, or for the next position after lost changes.
   * Stopping the query completes it with the responses received so far.
   */
  private @Nullable EpochRound<MvccAnswer> positionQuery;

  private RouterEnvironment.Cancellable nextProgress = () -> {};

  private boolean begun;
  private boolean closed;

  KeyWatch(
      KeyWatches watches,
      Feeds feeds,
      KeyInterval range,
      Optional<WatchPosition> from,
      Listener listener) {
    this.watches = watches;
    this.feeds = feeds;
    this.loop = watches.loop;
    this.progress = loop.environment().task("watch-progress");
    this.range = range;
    this.from = from;
    this.listener = listener;
  }

  /** Starts the watch. May be called by any thread. */
  public void start() {
    loop.execute(() -> {
      if (closed || !watches.register(this)) {
        fail();
        return;
      }
      if (from.isPresent()) {
        positions.putAll(from.get().entries());
        begun = true;
        followLayout();
      } else {
        loop.after(START_TIMEOUT_NANOS, findPosition(this::report)::stop);
      }
      scheduleProgress();
    });
  }

  // ---- start-up ----

  private EpochRound<MvccAnswer> findPosition(Runnable callback) {
    EpochRound<MvccAnswer> query = watches.queryPositions();
    positionQuery = query;
    loop.whenDone(
        query.result(),
        (result, failure) -> {
          if (failure != null) {
            fail();
          } else if (!closed) {
            positionQuery = null;
            beginAt(result);
            callback.run();
            followLayout();
          }
        });
    return query;
  }

  private void beginAt(EpochRound.Result<MvccAnswer> found) {
    closeGroupWatches();
    positions.clear();
    positions.putAll(KeyWatches.positionOf(found).entries());
    begun = true;
    for (int group : found.layout().kvGroups()) {
      GroupWatch groupWatch = new GroupWatch(group, found.layout().slots().epochOf(group));
      groupWatches.put(group, groupWatch);
      if (found.answers().get(group) instanceof MvccAnswer.Read state) {
        groupWatch.subscribe(state);
      } else {
        groupWatch.join();
      }
    }
  }

  /**
   * Reports lost changes, and queries the groups for a new position. Groups that have lost nothing
   * deliver changes meanwhile. The positions sent with those changes still precede the gap, so a
   * client that resumes from one is told of the loss too.
   */
  private void reportLoss(String reason) {
    if (positionQuery == null && !closed) {
      var unused = findPosition(() -> listener.onResumedAfterLoss(position()));
      listener.onChangesLost(reason);
    }
  }

  // ---- added and removed groups ----

  void followLayout() {
    if (!begun || closed) {
      return;
    }
    Layout layout = watches.layout();
    SlotTable slots = layout.slots();
    List<Integer> groups = layout.kvGroups();
    for (int group : List.copyOf(groupWatches.keySet())) {
      if (!groups.contains(group)) {
        removeGroup(group, slots);
      }
    }
    // groupEpochs() lists every group that has taken part in a migration, even if it was removed.
    for (int group : slots.groupEpochs().keySet()) {
      if (!groups.contains(group) && !isPast(group, slots.frozenIndex(group))) {
        reportLoss("group " + group + " was removed before its last changes were read");
      }
    }
    for (int group : groups) {
      if (!groupWatches.containsKey(group)) {
        addGroup(group, slots);
      }
    }
  }

  private void removeGroup(int group, SlotTable slots) {
    positionIn(group);
    Optional.ofNullable(groupWatches.remove(group)).ifPresent(GroupWatch::close);
    if (!slots.groupEpochs().containsKey(group)) {
      positions.remove(group); // the group never had a key
    }
  }

  private void addGroup(int group, SlotTable slots) {
    GroupWatch groupWatch = new GroupWatch(group, 1);
    groupWatches.put(group, groupWatch);
    Long given = positions.get(group);
    if (given == null) {
      // A group that the position lacks is normally newer than the position, and is read from index
      // 1. An initial group cannot be newer. Its absence means that release 0.1 issued the
      // position, and omitted the group instead of recording NOT_BEGUN.
      boolean isInitialGroup =
          slots.slotCount(group) > 0 && !slots.groupEpochs().containsKey(group);
      positions.put(group, isInitialGroup ? NOT_BEGUN : 1L);
    } else if (given == NOT_BEGUN) {
      reportLoss("the watch had not begun in group " + group);
      return;
    }
    groupWatch.join();
  }

  /** The part of the watch in one group. */
  private final class GroupWatch implements Feeds.Subscriber {
    private final int group;

    /** The group's epoch when the watch began. */
    private final long firstEpoch;

    /** The group's reported epoch and range of available revisions, or null before subscribing. */
    private MvccAnswer.@Nullable Read state;

    private Feeds.@Nullable Subscription subscription;
    private boolean atMarker;
    private boolean stopped;

    GroupWatch(int group, long firstEpoch) {
      this.group = group;
      this.firstEpoch = firstEpoch;
    }

    /** Reads the group's state and subscribes, with retries. Other groups deliver meanwhile. */
    void join() {
      if (stopped) {
        return;
      }
      loop.whenDone(
          watches.readState(group),
          (answer, ignored) -> {
            if (stopped) {
              return;
            }
            boolean begins = positionIn(group) == NOT_BEGUN;
            if (answer instanceof MvccAnswer.Read groupState
                && KeyWatches.epochOf(groupState) >= (begins ? firstEpoch : 1)) {
              join(groupState, begins);
            } else {
              loop.retry(this::join);
            }
          });
    }

    private void join(MvccAnswer.Read groupState, boolean begins) {
      long newest = groupState.result().getRevision();
      if (begins && KeyWatches.epochOf(groupState) != firstEpoch) {
        reportLoss("slots moved before the watch began in group " + group);
      } else if (positionIn(group) > Math.max(newest, groupState.index()) + 1) {
        reportLoss("the position is ahead of the log of group " + group);
      } else {
        if (begins) {
          positions.put(group, newest + 1);
        }
        subscribe(groupState);
        if (groupWatches.values().stream()
            .allMatch(groupWatch -> groupWatch.subscription != null)) {
          report();
        }
      }
    }

    void subscribe(MvccAnswer.Read groupState) {
      // Close the old subscription last. A feed that has no subscriber may restart from groupState,
      // which can be outdated.
      Feeds.Subscription old = subscription;
      state = groupState;
      subscription =
          feeds.subscribe(group, range, positions.getOrDefault(group, 1L), groupState, this);
      if (old != null) {
        old.close();
      }
    }

    @Override
    public boolean isReady() {
      return !atMarker && listener.isReady();
    }

    @Override
    public void onEvents(List<Event> events, long next) {
      if (!listener.mayContinue()) {
        fail();
        return;
      }
      Event marker = firstBlockingMarker(events);
      long end = marker == null ? next : marker.getKv().getModRevision();
      positions.put(group, end);
      if (marker != null && state != null) {
        atMarker = true;
        subscribe(state);
        awaitSource(marker, /* polls= */ 0);
      }
      List<Event> changes = new ArrayList<>(events.size());
      for (Event event : events) {
        if (!event.hasMovedIn() && event.getKv().getModRevision() < end) {
          changes.add(event);
        }
      }
      if (!changes.isEmpty()) {
        listener.onChanges(changes, position());
      } else if (marker == null) {
        // The events were only markers, and their source groups have been read up to the freeze.
        // Give the client a position that shows this. If it resumed from an older one after a
        // source group's removal, it would be told that changes were lost.
        report();
      }
    }

    /** Returns the first {@code MovedIn} marker whose source has not been read far enough. */
    private @Nullable Event firstBlockingMarker(List<Event> events) {
      for (Event event : events) {
        if (event.hasMovedIn() && !mayPass(event)) {
          return event;
        }
      }
      return null;
    }

    private boolean mayPass(Event marker) {
      return isPast(marker.getMovedIn().getSource(), marker.getMovedIn().getFrozenIndex());
    }

    /**
     * Polls until the source group has been read up to its freeze. The source's position advances
     * without a callback when it has no events for this watch.
     */
    private void awaitSource(Event marker, int polls) {
      loop.after(
          Backoff.doubled(MIN_POLL_NANOS, MAX_POLL_NANOS, polls),
          () -> {
            if (stopped) {
              return;
            }
            if (mayPass(marker)) {
              atMarker = false;
              resume();
            } else {
              awaitSource(marker, polls + 1);
            }
          });
    }

    @Override
    public void onCompacted() {
      subscription = null;
      reportLoss("the changes of group " + group + " since the position are gone");
    }

    @Override
    public void onFailure() {
      fail();
    }

    void resume() {
      if (subscription != null) {
        subscription.resume();
      }
    }

    void close() {
      stopped = true;
      if (subscription != null) {
        subscription.close();
        subscription = null;
      }
    }
  }

  // ---- positions ----

  /** Brings a group's position up to date, and returns it. */
  private long positionIn(int group) {
    GroupWatch groupWatch = groupWatches.get(group);
    return groupWatch == null || groupWatch.subscription == null
        ? positions.getOrDefault(group, NOT_BEGUN)
        : positions.merge(group, groupWatch.subscription.next(), Math::max);
  }

  private boolean isPast(int group, long index) {
    return positionIn(group) > index;
  }

  private WatchPosition position() {
    for (Map.Entry<Integer, GroupWatch> groupWatch : groupWatches.entrySet()) {
      positionIn(groupWatch.getKey());
    }
    return new WatchPosition(new TreeMap<>(positions));
  }

  /** Clients take the first report as the sign that the watch has begun in all groups. */
  private void report() {
    if (begun && !closed && positionQuery == null && !positions.containsValue(NOT_BEGUN)) {
      listener.onProgress(position());
    }
  }

  private void scheduleProgress() {
    nextProgress =
        loop.environment().timer().after(PROGRESS_NANOS, () -> loop.execute(this::reportProgress));
  }

  private void reportProgress() {
    if (closed) {
      return;
    }
    if (!listener.mayContinue()) {
      fail();
      return;
    }
    if (listener.isReady()) {
      progress.run(this::report);
    }
    scheduleProgress();
  }

  /** Reports the position as soon as it reaches {@code awaited}. May be called by any thread. */
  public void reportAt(WatchPosition awaited) {
    loop.execute(() -> reportAt(awaited, /* polls= */ 0));
  }

  private void reportAt(WatchPosition awaited, int polls) {
    if (position().hasReached(awaited)) {
      report();
    } else if (!closed) {
      loop.after(
          Backoff.doubled(MIN_POLL_NANOS, MAX_POLL_NANOS, polls),
          () -> reportAt(awaited, polls + 1));
    }
  }

  /** Resumes when the listener is ready again. May be called by any thread. */
  public void resume() {
    loop.execute(() -> List.copyOf(groupWatches.values()).forEach(GroupWatch::resume));
  }

  /** Ends the watch. May be called by any thread. */
  public void close() {
    loop.execute(this::end);
  }

  /**
   * Ends the watch, so that another can go on without a gap. May be called by any thread.
   *
   * @param next gets the position after the last change that was delivered, if the watch had begun
   */
  public void handOver(Consumer<Optional<WatchPosition>> next) {
    loop.execute(() -> {
      Optional<WatchPosition> last = begun ? Optional.of(position()) : Optional.empty();
      end();
      next.accept(last);
    });
  }

  /**
   * Distinguishes a watch that cannot reach a group from one that has no changes. May be called by
   * any thread.
   *
   * @param callback receives, after {@code nanos}, whether all changes from before this call have
   *     been delivered
   */
  public void checkProgress(long nanos, Consumer<Boolean> callback) {
    loop.execute(() -> {
      EpochRound<MvccAnswer> query = watches.queryPositions();
      loop.after(
          nanos,
          () -> {
            boolean answered = query.result().state() == Future.State.SUCCESS;
            query.stop();
            callback.accept(answered && !closed && hasReached(query.result().resultNow()));
          });
    });
  }

  /**
   * Reports as soon as all writes that were acknowledged before this call have been delivered, or
   * reports false after the timeout. May be called by any thread.
   */
  public void catchUp(long timeoutNanos, Consumer<Boolean> callback) {
    loop.execute(() ->
        new WatchBarrier(watches, found -> !closed && hasReached(found), callback)
            .start(timeoutNanos));
  }

  private boolean hasReached(EpochRound.Result<MvccAnswer> found) {
    return found.layout().kvGroups().stream()
        .allMatch(group ->
            found.answers().get(group) instanceof MvccAnswer.Read state
                && isPast(group, state.result().getRevision()));
  }

  void fail() {
    if (!closed) {
      end();
      listener.onEnded();
    }
  }

  private void end() {
    closed = true;
    nextProgress.cancel(); // the timer would keep the listener, and its connection, in memory
    watches.unregister(this);
    closeGroupWatches();
    if (positionQuery != null) {
      positionQuery.stop();
    }
  }

  private void closeGroupWatches() {
    groupWatches.values().forEach(GroupWatch::close);
    groupWatches.clear();
  }
}
