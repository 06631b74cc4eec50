package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.LiveLayout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The linearizable read cache of one event loop, validated by roll calls. Only that loop may use an
 * instance.
 *
 * <p>A round is one roll call of one group. The rounds of all groups begin together, so that each
 * node gets one message for all of them. A slow group delays the others only until the next
 * periodic check, and a group at another site not at all.
 */
public final class RollCalls {
  /** How old the records of {@link #readStale} may be, unless the nodes are at other sites. */
  public static final Duration STALE_BOUND = Duration.ofMillis(100);

  /** The shortest round trip that is added to {@link #STALE_BOUND}, which covers shorter ones. */
  private static final long FAR_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /** The rounds after which a read that still lacks a record falls back to the leader. */
  private static final int MAX_ROUNDS = 3;

  /** The interval of the check that hedges slow rounds and detects stalled ones. */
  static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** The interval of background rounds, which show speculative reads other balancers' writes. */
  private static final long SPECULATIVE_REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final long STALE_REFRESH_NANOS = STALE_BOUND.toNanos() / 3;

  /**
   * How long background rounds continue (a group stays warm) after the last speculative or stale
   * read. This is also the maximum staleness of a speculative read.
   */
  private static final long WARM_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long WARM_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  final RecordCache cache;
  final CacheEvents events;

  final VoterSelector voters;

  final IntFunction<GroupView.@Nullable Leader> leaders;

  final Liveness liveness;
  private final LiveLayout layouts;
  private final NodeConnections nodes;
  private final RouterEnvironment loop;

  /** Catches and reports the exceptions of the reads' callbacks. */
  private final PeriodicTask callbacks;

  private final Map<Integer, GroupRollCaller> groups = new LinkedHashMap<>();

  /** The groups that have waiting reads, a running round or background rounds. */
  private final List<GroupRollCaller> active = new ArrayList<>();

  /** The group of each slot, filled lazily and cleared when the layout changes. */
  private final @Nullable GroupRollCaller[] owners = new GroupRollCaller[Slots.COUNT];

  /** A scratch buffer for a key, because an array is faster to read than a {@code ByteString}. */
  private final byte[] keyBytes = new byte[RecordCache.MAX_KEY_BYTES];

  private @Nullable Layout ownersLayout;

  /** The number of leader responses so far, with which each response's records are tagged. */
  private long fillNumber;

  private long reportedBytes;
  private LongConsumer sizeListener = bytes -> {};

  /** The number of running rounds that must end before the next rounds start. */
  private int blockingRounds;

  private boolean roundsScheduled;
  private boolean checkScheduled;
  private boolean warmingScheduled;

  /**
   * Creates an empty cache.
   *
   * @param leaders returns a group's leader, or null if it is unknown
   * @param loop the environment whose timer, usable from any thread, runs tasks on the event loop,
   *     including those without a delay
   * @param maxBytes the capacity of the cache
   */
  public RollCalls(
      LiveLayout layouts,
      IntFunction<GroupView.@Nullable Leader> leaders,
      Liveness liveness,
      NodeConnections nodes,
      RouterEnvironment loop,
      long maxBytes,
      CacheEvents events) {
    this.layouts = layouts;
    this.leaders = leaders;
    this.liveness = liveness;
    this.nodes = nodes;
    this.loop = loop;
    this.callbacks = loop.task("cached-reads");
    this.cache = new RecordCache(maxBytes);
    this.events = events;
    this.voters = new VoterSelector(nodes);
  }

  /** Returns how old the records of {@link #readStale} may be, given the round-trip time. */
  public static long staleBoundNanos(long roundTripNanos) {
    return STALE_BOUND.toNanos()
        + (roundTripNanos < FAR_NANOS ? 0 : RoundTrip.wanRtt(roundTripNanos));
  }

  // ---- reads ----

  /** Starts a linearizable read. Returns false, with no callback, if the leader must serve it. */
  public boolean read(Lookup lookup) {
    lookup.fillNumberAtArrival = fillNumber;
    if (!locate(lookup) || !enqueue(lookup)) {
      events.onFallback(lookup.keys.size());
      return false;
    }
    return true;
  }

  /**
   * Fills in the records immediately if their groups were confirmed within {@link
   * #staleBoundNanos}. The records may be from different instants. Only this kind of read trusts
   * the clock. If it returns false, the lookup may still be passed to {@link #read}.
   *
   * @param notBeforeNanos only rounds that began after this time count
   */
  public boolean readStale(Lookup lookup, long notBeforeNanos) {
    if (!locate(lookup)) {
      return false;
    }
    long now = now();
    int valueBytes = 0;
    long millis = 0;
    for (int i = 0; i < lookup.groups.length; i++) {
      GroupRollCaller group = lookup.groups[i];
      keepWarm(group, STALE_REFRESH_NANOS, now);
      group.staleReadsUntilNanos = now + WARM_NANOS;
      long oldest = now - group.staleBoundNanos;
      long after = notBeforeNanos - oldest > 0 ? notBeforeNanos : oldest;
      ByteString key = lookup.keys.get(i);
      long address = group.groupCache.findFilled(lookup.hashes[i], key);
      if (address == RecordCache.NONE || !group.isConfirmedAfter(after)) {
        return false;
      }
      CachedRecord record = cache.read(address, lookup.hashes[i], key);
      long groupMillis = group.groupCache.latestMillis(now);
      millis = Math.max(millis, groupMillis - group.groupCache.aheadMillis());
      valueBytes += record.value().size();
      if (record.isExpired(groupMillis) || valueBytes > Lookup.MAX_VALUE_BYTES) {
        return false;
      }
      lookup.records[i] = record;
      // Report the hit to the leader, which may evict the least recently used keys for a quota.
      group.servedKeys.add(lookup.hashes[i]);
    }
    lookup.wallMillis = millis;
    events.onStaleRead(lookup.groups.length);
    countServed(lookup);
    return true;
  }

  /** Samples the slots of cache hits for the leaders, which must detect hot slots. */
  private static void countServed(Lookup lookup) {
    for (int i = 0; i < lookup.groups.length; i++) {
      // A lookup may include a key only to learn the current time of the key's group.
      if (lookup.needsRecord(i)) {
        lookup.groups[i].groupCache.servedSlots.add(lookup.keys.get(i));
      }
    }
  }

  /** Finds the keys' groups. Returns false if roll calls cannot serve them. */
  private boolean locate(Lookup lookup) {
    Layout layout = layout();
    if (layout.level() < Levels.MINIMUM
        || lookup.keys.isEmpty()
        || lookup.keys.size() > Lookup.MAX_KEYS) {
      return false;
    }
    for (int i = 0; i < lookup.groups.length; i++) {
      ByteString key = lookup.keys.get(i);
      if (key.size() > RecordCache.MAX_KEY_BYTES) {
        return false;
      }
      key.copyTo(keyBytes, 0);
      lookup.hashes[i] = KeyHash.of(keyBytes, key.size());
      lookup.groups[i] = ownerOf(Slots.of(keyBytes, key.size()), layout);
    }
    if (lookup.hashes.length > 1) {
      cache.prefetch(lookup.hashes);
    }
    return true;
  }

  @SuppressWarnings("ReferenceEquality") // a layout is replaced when anything in it changes
  private Layout layout() {
    Layout layout = layouts.layout();
    if (layout != ownersLayout) {
      ownersLayout = layout;
      Arrays.fill(owners, null);
      // Drop only the groups that no longer exist. If a group without slots were dropped and later
      // got slots again, it would get a second GroupRollCaller, and the two would track
      // invalidations separately for the same cached records.
      groups.keySet().retainAll(layout.groups().stream().map(GroupView::id).toList());
    }
    return layout;
  }

  private GroupRollCaller ownerOf(ByteString key, Layout layout) {
    return ownerOf(Slots.of(key), layout);
  }

  private GroupRollCaller ownerOf(int slot, Layout layout) {
    GroupRollCaller owner = owners[slot];
    if (owner == null) {
      owner = groups.computeIfAbsent(layout.slots().groupOf(slot), this::open);
      owners[slot] = owner;
    }
    return owner;
  }

  private GroupRollCaller open(int group) {
    return new GroupRollCaller(group, this, now());
  }

  /**
   * Queues the read for the next round of each of its groups. Returns false if a group accepts no
   * reads, because its round is stalled, or one has just failed or found no leader.
   */
  private boolean enqueue(Lookup lookup) {
    long now = now();
    for (GroupRollCaller group : lookup.groups) {
      if (!group.acceptsReads(now)) {
        return false;
      }
    }
    lookup.awaitedGroups = 0;
    for (GroupRollCaller group : lookup.groups) {
      activate(group);
      lookup.awaitedGroups += group.add(lookup) ? 1 : 0;
    }
    // See Lookup.needsOlderRecords.
    lookup.needsOlderRecords = lookup.atomic && lookup.awaitedGroups > 1;
    lookup.fillNumberAtWait = fillNumber;
    lookup.rounds++;
    lookup.lacksRecord = false;
    lookup.fetchedKeys = 0;
    lookup.valueBytes = 0;
    scheduleRounds(/* pollsFirst= */ false);
    return true;
  }

  /** After the read's last group, completes, retries or abandons the read. */
  void onGroupDone(Lookup lookup) {
    if (--lookup.awaitedGroups > 0) {
      return;
    }
    if (!lookup.lacksRecord) {
      events.onHit(lookup.groups.length - lookup.fetchedKeys);
      events.onFetch(lookup.fetchedKeys);
      countServed(lookup);
      end(lookup, /* found= */ true);
    } else if (lookup.rounds == MAX_ROUNDS || !enqueue(lookup)) {
      fallBack(lookup);
    }
  }

  void fallBack(Lookup lookup) {
    if (!lookup.ended) {
      events.onFallback(lookup.keys.size());
      end(lookup, /* found= */ false);
    }
  }

  /** Calls the read's callback and contains any exception, so that other reads still complete. */
  private void end(Lookup lookup, boolean found) {
    lookup.ended = true;
    try {
      if (found) {
        lookup.onFound();
      } else {
        lookup.onFallback();
      }
    } catch (RuntimeException e) {
      callbacks.run(() -> {
        throw e;
      });
    }
  }

  // ---- speculative reads ----

  /**
   * Returns the key's cached record, which may be stale, or null. A write that is computed from the
   * record must be made conditional on its revision.
   */
  public @Nullable CachedRecord readSpeculatively(ByteString key) {
    Layout layout = layout();
    GroupRollCaller group = ownerOf(key, layout);
    long now = now();
    long hash = KeyHash.of(key);
    long address = group.groupCache.find(hash, key);
    if (address == RecordCache.NONE || cache.state(address) == RecordCache.State.TOO_LARGE) {
      return null;
    }
    CachedRecord record = cache.read(address, hash, key);
    keepWarm(group, SPECULATIVE_REFRESH_NANOS, now);
    boolean isCurrent = group.groupCache.wasRefreshedAfter(now - WARM_NANOS);
    if (!isCurrent || record.isExpired(group.groupCache.latestMillis(now))) {
      return null;
    }
    events.onSpeculativeRead();
    return record;
  }

  /** Returns an upper estimate of the clock of the key's group, or 0 if none was reported. */
  public long latestMillis(ByteString key) {
    GroupCache view = ownerOf(key, layout()).groupCache;
    return view.leadership() == null ? 0 : view.latestMillis(now());
  }

  /** Returns how far the key's group last reported its clock to be ahead of the wall clock. */
  public long aheadMillis(ByteString key) {
    return ownerOf(key, layout()).groupCache.aheadMillis();
  }

  /** Returns whether the key's group recently had no reservations for a write to yield to. */
  public boolean isUnreserved(ByteString key) {
    Layout layout = layout();
    GroupRollCaller group = ownerOf(key, layout);
    long now = now();
    keepWarm(group, SPECULATIVE_REFRESH_NANOS, now);
    long oldest = now - 5 * SPECULATIVE_REFRESH_NANOS - group.leaderWanRttNanos;
    return !group.groupCache.hasReservations() && group.groupCache.wasRefreshedAfter(oldest);
  }

  /** Caches the result of a local commit for speculative reads. */
  public void putSpeculative(ByteString key, CachedRecord record) {
    GroupRollCaller group = ownerOf(key, layout());
    long hash = KeyHash.of(key);
    long address = group.groupCache.findFilled(hash, key);
    if (address == RecordCache.NONE || cache.changeRevision(address) != record.changeRevision()) {
      cache.put(hash, key, group.id, fillNumber, RecordCache.State.SPECULATIVE, record);
      reportSize();
    }
  }

  /** Returns whether the key's cached record comes from {@link #putSpeculative}. */
  public boolean isSpeculative(ByteString key) {
    long address = cache.find(KeyHash.of(key));
    return address != RecordCache.NONE && cache.state(address) == RecordCache.State.SPECULATIVE;
  }

  /** Drops a key that has probably changed, which saves the next read a round. */
  public void invalidate(ByteString key) {
    long address = cache.isEmpty() ? RecordCache.NONE : cache.find(KeyHash.of(key));
    if (address != RecordCache.NONE) {
      cache.drop(address);
    }
  }

  // ---- rounds ----

  private void activate(GroupRollCaller group) {
    if (!group.isActive) {
      group.isActive = true;
      active.add(group);
    }
  }

  void scheduleRounds() {
    scheduleRounds(/* pollsFirst= */ true);
  }

  /** With {@code pollsFirst}, the reads that are still in the sockets join the rounds too. */
  private void scheduleRounds(boolean pollsFirst) {
    if (!roundsScheduled && blockingRounds == 0) {
      roundsScheduled = true; // this event-loop iteration may bring more reads
      if (pollsFirst) {
        loop.timer().after(0, this::startRounds);
      } else {
        loop.timer().runSoon(this::startRounds);
      }
    }
  }

  private void startRounds() {
    roundsScheduled = false;
    long now = now();
    for (GroupRollCaller group : List.copyOf(active)) {
      boolean isWarm = group.refreshUntilNanos - now > 0;
      boolean isDue =
          group.hasWaiting()
              || (isWarm && now - group.lastRoundStartNanos >= group.refreshIntervalNanos);
      if (isDue && (group.hasWaiting() || group.acceptsReads(now)) && group.mayStartRound(now)) {
        blockingRounds += group.startRound(now) ? 1 : 0;
      } else {
        deactivateIfIdle(group, now);
      }
    }
    scheduleCheck();
    reportSize();
  }

  void onRoundUnblocked() {
    blockingRounds--;
    scheduleRoundsUnlessIdle();
  }

  /** Spares a lone reader a further turn of the event loop after each round. */
  void scheduleRoundsUnlessIdle() {
    if (active.size() == 1) {
      deactivateIfIdle(active.getFirst(), now());
    }
    if (active.isEmpty()) {
      reportSize();
    } else {
      scheduleRounds();
    }
  }

  private void deactivateIfIdle(GroupRollCaller group, long now) {
    if (!group.hasWaiting() && group.refreshUntilNanos - now <= 0 && !group.needsChecks()) {
      active.remove(group);
      group.isActive = false;
    }
  }

  private void scheduleCheck() {
    if (!checkScheduled && active.stream().anyMatch(GroupRollCaller::needsChecks)) {
      checkScheduled = true;
      loop.timer().after(CHECK_NANOS, this::check);
    }
  }

  private void check() {
    checkScheduled = false;
    long now = now();
    for (GroupRollCaller group : List.copyOf(active)) {
      group.check(now);
    }
    scheduleCheck();
  }

  private void keepWarm(GroupRollCaller group, long pauseNanos, long now) {
    boolean wasWarm = group.refreshUntilNanos - now > 0;
    group.refreshIntervalNanos =
        wasWarm ? Math.min(group.refreshIntervalNanos, pauseNanos) : pauseNanos;
    group.refreshUntilNanos = now + WARM_NANOS;
    if (!wasWarm) {
      activate(group);
      scheduleWarming();
    }
  }

  private void scheduleWarming() {
    if (!warmingScheduled) {
      warmingScheduled = true;
      loop.timer().after(WARM_CHECK_NANOS, this::warm);
    }
  }

  private void warm() {
    warmingScheduled = false;
    scheduleRounds();
    long now = now();
    if (active.stream().anyMatch(group -> group.refreshUntilNanos - now > 0)) {
      scheduleWarming();
    }
  }

  /** The callback runs as a task of the event loop, so never before this method returns. */
  void send(int node, int group, ByteString request, int timeoutMillis, Consumer<Reply> onReply) {
    nodes
        .to(node)
        .query(
            group,
            request,
            ReadConsistency.READ_CONSISTENCY_ROLL_CALL,
            0,
            /* background= */ null,
            timeoutMillis,
            reply -> loop.timer().runSoon(() -> onReply.accept(reply)));
  }

  void after(long delayNanos, Runnable task) {
    loop.timer().after(delayNanos, task);
  }

  long nextFillNumber() {
    return ++fillNumber;
  }

  long now() {
    return loop.ticker().nanoTime();
  }

  /** Reports the cache's size whenever it has changed. Call it before the cache is used. */
  public void onResize(LongConsumer listener) {
    sizeListener = listener;
  }

  /** Changes the cache's size, up to the capacity given at construction. */
  public void setLimit(long maxBytes) {
    cache.setLimit(maxBytes);
    reportSize();
  }

  private void reportSize() {
    if (cache.bytes() != reportedBytes) {
      long growth = cache.bytes() - reportedBytes;
      reportedBytes = cache.bytes();
      events.onGrowth(growth);
      sizeListener.accept(reportedBytes);
    }
  }
}
