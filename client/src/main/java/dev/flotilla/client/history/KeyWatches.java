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
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.range.KeyInterval;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** The watches on sharded keys of one process. It tells them when groups come and go. */
public final class KeyWatches implements AutoCloseable {
  /** How long a round waits for a group that has never had a slot. */
  private static final long NEW_GROUP_NANOS = 250_000_000L;

  final TaskLoop loop;
  private final Feeds feeds;
  private final MvccService service;
  private final LiveLayout layouts;
  private final CallOptions options;
  private final RouterEnvironment.Cancellable following;

  // Used on the loop only.
  private final Set<KeyWatch> open = new LinkedHashSet<>();
  private List<Integer> groups = List.of();
  private int movedGroups;
  private boolean closed;

  /**
   * @param options for the requests that open watches send to find their place
   */
  public KeyWatches(
      MvccService service, LiveLayout layouts, Feeds feeds, TaskLoop loop, CallOptions options) {
    this.service = service;
    this.layouts = layouts;
    this.feeds = feeds;
    this.loop = loop;
    this.options = options;
    this.following = layouts.onChange(layout -> loop.execute(() -> onLayout(layout)));
  }

  /**
   * Creates a watch; call {@link KeyWatch#start} next.
   *
   * @param from where an earlier watch ended; empty = start now
   */
  public KeyWatch watch(
      KeyInterval range, Optional<WatchPosition> from, KeyWatch.Listener listener) {
    return new KeyWatch(this, feeds, range, from, listener);
  }

  /** Like {@link #watch}, but the groups filter the events. Such a watch shares no reads. */
  public KeyWatch watch(
      KeyInterval range,
      Optional<WatchPosition> from,
      EventFilter filter,
      KeyWatch.Listener listener) {
    Feeds own =
        filter.equals(EventFilter.NONE) ? feeds : new DirectFeeds(service, loop, options, filter);
    return new KeyWatch(this, own, range, from, listener);
  }

  /**
   * Asks all groups how far they are; see {@link #positionOf}. The answers belong to one slot
   * table: a watch that began before a move in its source and after it in its target would skip
   * changes.
   *
   * @param patient whether a group that does not answer is asked again, instead of ending the round
   */
  public EpochRound<MvccAnswer> askAllGroups(CallOptions call, boolean patient) {
    return EpochRound.start(
        layouts::layout,
        loop.environment().timer(),
        new EpochRound.Question<>() {
          @Override
          public List<Integer> groups(Layout layout) {
            return layout.kvGroups();
          }

          @Override
          public CompletableFuture<MvccAnswer> ask(int group) {
            CompletableFuture<MvccAnswer> state = readState(group, call);
            return neverHadSlots(group) ? orItsStart(group, state) : state;
          }

          @Override
          public boolean counts(MvccAnswer answer, long epoch) {
            return epochOf(answer) == epoch;
          }

          @Override
          public boolean isFailure(MvccAnswer answer) {
            return !patient && answer instanceof KvAnswer.Failed;
          }
        });
  }

  private boolean neverHadSlots(int group) {
    SlotTable slots = layouts.layout().slots();
    return slots.slotCount(group) == 0 && !slots.groupEpochs().containsKey(group);
  }

  /**
   * A group that is being founded must not hold up watches. It has had no change, so a watch may
   * read it from its start. Its own answer is better, because its history may begin later.
   */
  private CompletableFuture<MvccAnswer> orItsStart(int group, CompletableFuture<MvccAnswer> state) {
    MvccAnswer start =
        new MvccAnswer.Read(
            group, 0, 0, QueryResult.newBuilder().setStatus(Status.STATUS_OK).build());
    CompletableFuture<MvccAnswer> first =
        state.thenApply(answer -> answer instanceof KvAnswer.Failed ? start : answer);
    loop.environment().timer().after(NEW_GROUP_NANOS, () -> first.complete(start));
    return first;
  }

  EpochRound<MvccAnswer> askAllGroups() {
    return askAllGroups(options, true);
  }

  /**
   * The position just after a round's answers. It is past the end of removed groups, and 0 in
   * groups that have not answered.
   */
  public static WatchPosition positionOf(EpochRound.Result<MvccAnswer> round) {
    SortedMap<Integer, Long> entries = new TreeMap<>();
    SlotTable slots = round.layout().slots();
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

  /** The epoch in a group's state; 0 = there is no state. Release 0.1 reports none, which is 1. */
  static long epochOf(MvccAnswer answer) {
    return answer instanceof MvccAnswer.Read state && state.result().getStatus() == Status.STATUS_OK
        ? Math.max(1, state.result().getEpoch())
        : 0;
  }

  CompletableFuture<MvccAnswer> readState(int group) {
    return readState(group, options);
  }

  private CompletableFuture<MvccAnswer> readState(int group, CallOptions call) {
    return service.execute(
        new MvccRequest.Read(group, HistoryReader.STATE, Consistency.LINEARIZABLE, 0, false), call);
  }

  Layout layout() {
    return layouts.layout();
  }

  private void onLayout(Layout layout) {
    // The count reveals a group that came and went between two layouts.
    int moved = layout.slots().groupEpochs().size();
    if (!layout.kvGroups().equals(groups) || moved != movedGroups) {
      groups = layout.kvGroups();
      movedGroups = moved;
      List.copyOf(open).forEach(KeyWatch::followLayout);
    }
  }

  /** Returns false when the process is closing. */
  boolean register(KeyWatch watch) {
    return !closed && open.add(watch);
  }

  void unregister(KeyWatch watch) {
    open.remove(watch);
  }

  /** Ends all watches. */
  @Override
  public void close() {
    following.cancel();
    loop.execute(() -> {
      closed = true;
      List.copyOf(open).forEach(KeyWatch::fail);
    });
  }
}
