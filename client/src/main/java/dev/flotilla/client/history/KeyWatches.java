package dev.flotilla.client.history;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.LiveLayout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.client.routing.scan.EpochRound;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Creates and tracks one process's {@link KeyWatch}es, and notifies them when groups are added to
 * or removed from the layout.
 */
public final class KeyWatches implements AutoCloseable {
  /** How long a position query waits for a group that has never had a slot. */
  private static final long NEW_GROUP_TIMEOUT_NANOS = 250_000_000L;

  final TaskLoop loop;

  private final Feeds feeds;

  private final MvccService service;
  private final LiveLayout layouts;
  private final CallOptions options;
  private final RouterEnvironment.Cancellable layoutSubscription;

  // Confined to the event loop.
  private final Set<KeyWatch> open = new LinkedHashSet<>();
  private List<Integer> groups = List.of();
  private int migratedGroupCount;
  private boolean closed;

  /** Open watches use the {@code options} for the requests that find their position. */
  public KeyWatches(
      MvccService service, LiveLayout layouts, Feeds feeds, TaskLoop loop, CallOptions options) {
    this.service = service;
    this.layouts = layouts;
    this.feeds = feeds;
    this.loop = loop;
    this.options = options;
    this.layoutSubscription = layouts.onChange(layout -> loop.execute(() -> onLayout(layout)));
  }

  /** Creates a watch, from now if {@code from} is empty. Call {@link KeyWatch#start} next. */
  public KeyWatch watch(
      KeyInterval range, Optional<WatchPosition> from, KeyWatch.Listener listener) {
    return new KeyWatch(this, feeds, range, from, listener);
  }

  /** Like {@link #watch}, with feeds of its own. */
  public KeyWatch watch(
      KeyInterval range, Optional<WatchPosition> from, Feeds own, KeyWatch.Listener listener) {
    return new KeyWatch(this, own, range, from, listener);
  }

  /**
   * Like {@link #watch}, but the groups filter the events. Such a watch polls the groups itself,
   * instead of sharing the process's change feeds.
   */
  public KeyWatch watch(
      KeyInterval range,
      Optional<WatchPosition> from,
      EventFilter filter,
      KeyWatch.Listener listener) {
    Feeds watchFeeds =
        filter.equals(EventFilter.NONE) ? feeds : new DirectFeeds(service, loop, options, filter);
    return watch(range, from, watchFeeds, listener);
  }

  /**
   * Queries all groups for their log positions; see {@link #positionOf}. The returned round repeats
   * its queries until the responses are consistent with one slot table. Otherwise a slot's old
   * group could respond before the slot migrates, and its new group afterwards. A watch would then
   * deliver the slot's last changes in the old group, but skip its first changes in the new one.
   *
   * @param retryFailures whether to retry a group that does not respond, instead of ending the
   *     round
   */
  public EpochRound<MvccAnswer> queryPositions(CallOptions call, boolean retryFailures) {
    return EpochRound.start(
        layouts::layout,
        loop.environment().timer(),
        new EpochRound.GroupQuery<>() {
          @Override
          public List<Integer> groups(Layout layout) {
            return layout.kvGroups();
          }

          @Override
          public CompletableFuture<MvccAnswer> send(int group) {
            CompletableFuture<MvccAnswer> state = readState(group, call);
            return neverHadSlots(group) ? orLogStart(group, state) : state;
          }

          @Override
          public boolean isValidAt(MvccAnswer answer, long epoch) {
            return epochOf(answer) == epoch;
          }

          @Override
          public boolean isFailure(MvccAnswer answer) {
            return !retryFailures && answer instanceof KvAnswer.Failed;
          }
        });
  }

  /**
   * Finds a position after the events of all acknowledged writes, for which it waits until the
   * present locks of transactions have ended. Completes with empty after the timeout.
   */
  public CompletableFuture<Optional<WatchPosition>> positionAfterLocks(long timeoutNanos) {
    CompletableFuture<Optional<WatchPosition>> position = new CompletableFuture<>();
    loop.execute(() ->
        new WatchBarrier(
                this,
                found -> position.complete(Optional.of(positionOf(found))),
                passed -> position.complete(Optional.empty()))
            .start(timeoutNanos));
    return position;
  }

  /** Returns whether a transaction had a lock when its group answered. */
  public static boolean hasLocks(EpochRound.Result<MvccAnswer> round) {
    return WatchBarrier.hasLocksOf(round, round);
  }

  private boolean neverHadSlots(int group) {
    SlotTable slots = layouts.layout().slots();
    return slots.slotCount(group) == 0 && !slots.groupEpochs().containsKey(group);
  }

  /**
   * Falls back to the start of the log if a group that has never had a slot does not respond, so
   * that a bootstrapping group does not delay watches. Such a group has no past changes that the
   * watch could wrongly deliver. A real response is preferred, because the group's retained change
   * history may not reach back to the start of the log.
   */
  private CompletableFuture<MvccAnswer> orLogStart(int group, CompletableFuture<MvccAnswer> state) {
    // An empty state at term 0 and log index 0.
    MvccAnswer start =
        new MvccAnswer.Read(
            group, 0, 0, QueryResult.newBuilder().setStatus(Status.STATUS_OK).build());
    CompletableFuture<MvccAnswer> first =
        state.thenApply(answer -> answer instanceof KvAnswer.Failed ? start : answer);
    loop.environment().timer().after(NEW_GROUP_TIMEOUT_NANOS, () -> first.complete(start));
    return first;
  }

  EpochRound<MvccAnswer> queryPositions() {
    return queryPositions(options, /* retryFailures= */ true);
  }

  /**
   * Returns the position just after a round's answers. It is past the end of removed groups, and 0
   * in groups that have not answered.
   */
  public static WatchPosition positionOf(EpochRound.Result<MvccAnswer> round) {
    SortedMap<Integer, Long> entries = new TreeMap<>();
    SlotTable slots = round.layout().slots();
    // A removed group has no changes after its frozen index, at which it stopped writing to the
    // last slots that migrated away. The loop below overwrites the entries of existing groups.
    slots.groupEpochs().keySet().forEach(group -> entries.put(group, slots.frozenIndex(group) + 1));
    for (int group : round.layout().kvGroups()) {
      entries.put(
          group,
          round.answers().get(group) instanceof MvccAnswer.Read state
              ? HistoryReader.Cursor.after(state).next()
              : 0L);
    }
    return new WatchPosition(entries);
  }

  /** Returns 0 if the response has no state. Release 0.1 reports no epoch, which counts as 1. */
  static long epochOf(MvccAnswer answer) {
    return answer instanceof MvccAnswer.Read state && state.result().getStatus() == Status.STATUS_OK
        ? Math.max(1, state.result().getEpoch())
        : 0;
  }

  /** Reads a group's state: its newest and oldest revision, and its epoch. */
  CompletableFuture<MvccAnswer> readState(int group) {
    return readState(group, options);
  }

  private CompletableFuture<MvccAnswer> readState(int group, CallOptions call) {
    return service.execute(
        new MvccRequest.Read(
            group,
            HistoryReader.REVISION_RANGE_QUERY,
            Consistency.LINEARIZABLE,
            0,
            /* large= */ false),
        call);
  }

  Layout layout() {
    return layouts.layout();
  }

  private void onLayout(Layout layout) {
    // A group may have been created, given slots and removed since the last layout, which leaves
    // the list of groups unchanged. Its epoch stays in the slot table, so compare the number of
    // epochs too.
    int moved = layout.slots().groupEpochs().size();
    if (!layout.kvGroups().equals(groups) || moved != migratedGroupCount) {
      groups = layout.kvGroups();
      migratedGroupCount = moved;
      List.copyOf(open).forEach(KeyWatch::followLayout);
    }
  }

  /** Registers a watch, or returns false if the process is closing. */
  boolean register(KeyWatch watch) {
    return !closed && open.add(watch);
  }

  void unregister(KeyWatch watch) {
    open.remove(watch);
  }

  /** Ends all watches. */
  @Override
  public void close() {
    layoutSubscription.cancel();
    loop.execute(() -> {
      closed = true;
      List.copyOf(open).forEach(KeyWatch::fail);
    });
  }
}
