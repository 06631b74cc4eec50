package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.watch.EventFeed;
import dev.flotilla.balancer.watch.Watcher;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compact;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EventFeedTest {
  private static final long SECOND = 1_000_000_000L;

  private final LocalKeyspace keyspace = new LocalKeyspace();
  private final ManualEnvironment world = new ManualEnvironment();
  private final EtcdStore store =
      new EtcdStore(keyspace, LocalKeyspace.GROUP, EtcdIdentity.of("test", 1, "http://here"));
  private final MemoryPool memory = new MemoryPool(MemoryPlan.SMALLEST);
  private final EventFeed feed =
      new EventFeed(keyspace, LocalKeyspace.GROUP, world.loop(1), memory);
  private final List<Event> history = new ArrayList<>();

  @AfterEach
  void close() {
    keyspace.close();
  }

  private final class Recorder extends Watcher {
    final long start;
    final List<Event> seen = new ArrayList<>();
    boolean slow;
    boolean breaks;
    boolean broken;
    long costNanos;
    long lostBefore;

    Recorder(KeyInterval interval, boolean previous, long start) {
      super(interval, previous, start);
      this.start = start;
    }

    @Override
    protected boolean isReady() {
      return !slow;
    }

    @Override
    protected boolean onEvents(List<Event> events, long upTo) {
      if (breaks) {
        throw new AssertionError("as the test wants it");
      }
      assertThat(slow).as("only who is ready gets events").isFalse();
      assertThat(events.getLast().getKv().getModRevision()).isLessThanOrEqualTo(upTo);
      world.spend(costNanos);
      seen.addAll(events);
      if (!seen.isEmpty() && seen.size() > events.size()) {
        assertThat(events.getFirst().getKv().getModRevision())
            .as("a revision is never split")
            .isGreaterThan(seen.get(seen.size() - events.size() - 1).getKv().getModRevision());
      }
      return true;
    }

    @Override
    protected void onFailure() {
      broken = true;
    }

    @Override
    protected void onCompacted(long compactRevision) {
      lostBefore = compactRevision;
    }

    List<Event> expected() {
      return history.stream()
          .filter(event -> event.getKv().getModRevision() >= start)
          .filter(event -> interval.contains(event.getKv().getKey()))
          .map(event -> wantsPrevValues ? event : event.toBuilder().clearPrevKv().build())
          .toList();
    }
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private Recorder watch(KeyInterval interval, boolean previous, long start) {
    MvccAnswer.Read now = store.state(CallOptions.DEFAULT).join();
    Recorder watcher =
        new Recorder(interval, previous, start == 0 ? now.result().getRevision() + 1 : start);
    feed.add(watcher, now);
    return watcher;
  }

  private long write(RequestOp.Builder... operations) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (RequestOp.Builder operation : operations) {
      txn.addSuccess(operation);
    }
    return store.execute(txn.build(), CallOptions.DEFAULT).join().result().getRevision();
  }

  private static RequestOp.Builder put(String key, String value) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(utf8(key)).setValue(utf8(value)));
  }

  private static RequestOp.Builder delete(String from, String to) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder().setKey(utf8(from)).setRangeEnd(utf8(to)));
  }

  private static KeyInterval everything() {
    return KeyInterval.of(KeyInterval.UNBOUNDED, KeyInterval.UNBOUNDED);
  }

  private static KeyInterval key(String key) {
    return KeyInterval.of(utf8(key), ByteString.EMPTY);
  }

  /**
   * Every watcher gets each event of its key range exactly once, in order and in whole revisions,
   * whatever its speed and start revision, or is notified that the events were compacted.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
  void everyWatcherSeesEachEventOnceAndInOrder(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Recorder reference = watch(everything(), true, 0);
    List<Recorder> watchers = new ArrayList<>();
    long compacted = 0;
    for (int step = 0; step < 400; step++) {
      String key = "k" + random.nextInt(10);
      switch (random.nextInt(12)) {
        case 0, 1, 2, 3 -> write(put(key, "v" + step));
        case 4 -> write(put(key, "w" + step), put("m" + random.nextInt(5), "x"));
        case 5 -> write(delete("k2", key));
        case 6 -> {
          long revision = store.state(CallOptions.DEFAULT).join().result().getRevision();
          long start = random.nextBoolean() ? 0 : Math.max(1, revision + 3 - random.nextInt(30));
          KeyInterval interval =
              switch (random.nextInt(4)) {
                case 0 -> everything();
                case 1 -> KeyInterval.of(utf8("k"), KeyInterval.afterPrefix(utf8("k")));
                case 2 -> KeyInterval.of(utf8("k3"), utf8("k7"));
                default -> key(key);
              };
          watchers.add(watch(interval, random.nextBoolean(), start));
        }
        case 7, 8 -> {
          if (!watchers.isEmpty()) {
            Recorder one = watchers.get(random.nextInt(watchers.size()));
            one.slow = !one.slow;
            if (!one.slow) {
              feed.resume(one);
            }
          }
        }
        case 9 -> {
          if (random.nextInt(8) == 0 && reference.nextRevision() > compacted + 1) {
            world.pass(SECOND); // the reference must see all
            long revision = store.state(CallOptions.DEFAULT).join().result().getRevision();
            compacted = Math.max(compacted + 1, revision - random.nextInt(10));
            if (compacted <= revision) {
              store.execute(
                  Command.newBuilder()
                      .setCompact(Compact.newBuilder().setRevision(compacted))
                      .build(),
                  CallOptions.DEFAULT);
            }
          }
        }
        case 10 -> keyspace.timeOutReads();
        default -> {
          for (int i = random.nextInt(6); i > 0; i--) {
            world.runOne();
          }
        }
      }
    }
    watchers.forEach(one -> {
      one.slow = false;
      feed.resume(one);
    });
    world.pass(10 * SECOND);
    history.addAll(reference.seen);

    assertThat(reference.lostBefore).isZero();
    assertThat(history).isNotEmpty();
    for (Recorder one : watchers) {
      if (one.lostBefore == 0) {
        assertThat(one.seen).isEqualTo(one.expected());
      } else {
        assertThat(one.start).isLessThan(one.lostBefore);
        assertThat(one.expected().subList(0, one.seen.size())).isEqualTo(one.seen);
      }
    }
  }

  @Test
  void aCompactionThatWaitsForTheFeedLosesNoEvents() {
    Recorder live = watch(everything(), false, 0);
    write(put("a", "1"));
    long newest = write(put("a", "2"));

    CompletableFuture<?> reached = feed.awaitRevision(newest);
    assertThat(reached.isDone()).isFalse();
    world.run();
    assertThat(reached.isDone()).isTrue();
    store.execute(
        Command.newBuilder().setCompact(Compact.newBuilder().setRevision(newest)).build(),
        CallOptions.DEFAULT);
    world.run();

    assertThat(live.lostBefore).isZero();
    assertThat(live.seen).hasSize(2);
    CompletableFuture<?> never = feed.awaitRevision(newest + 5);
    world.pass(2 * SECOND);
    assertThat(never.isDone()).as("it does not wait for ever").isTrue();
  }

  @Test
  void aWideFanOutLetsTheLoopReadItsSocketsInBetween() {
    List<Recorder> watchers = Stream.generate(() -> watch(key("a"), false, 0)).limit(100).toList();
    world.run();
    watchers.forEach(watcher -> watcher.costNanos = SECOND / 1_000);

    write(put("a", "1"));
    world.run();
    assertThat(watchers).filteredOn(watcher -> !watcher.seen.isEmpty()).hasSizeBetween(1, 10);

    write(put("a", "2"));
    world.pass(SECOND);
    assertThat(watchers).allSatisfy(watcher -> assertThat(watcher.seen).hasSize(2));
  }

  @Test
  void aWatcherThatIsFarBehindReadsShortPages() {
    IntStream.range(0, 1_000).forEach(i -> write(put("a", "v" + i)));

    Recorder watcher = watch(key("a"), false, 1);
    runUntilMoreThan(0, watcher);
    assertThat(watcher.seen).hasSize(200);

    world.run();
    assertThat(watcher.seen).hasSize(1_000);
  }

  @Test
  void aWatcherThatFallsFurtherBehindReadsWholePages() {
    IntStream.range(0, 1_000).forEach(i -> write(put("a", "v" + i)));
    Recorder watcher = watch(key("a"), false, 1);
    runUntilMoreThan(0, watcher);
    watcher.slow = true;
    IntStream.range(0, 500).forEach(i -> write(put("a", "w" + i)));
    world.run();

    watcher.slow = false;
    feed.resume(watcher);
    runUntilMoreThan(200, watcher);

    assertThat(watcher.seen).hasSizeGreaterThan(1_000);
  }

  private void runUntilMoreThan(int events, Recorder watcher) {
    while (watcher.seen.size() <= events) {
      assertThat(world.runOne()).isTrue();
    }
  }

  @Test
  void aWideFanOutIsNotInterruptedIfTheCacheHasNoRoomForItsEvents() {
    for (int i = 0; i < 1_000; i++) {
      memory.caches().open(Account.EVENT_CACHE, _ -> {}, () -> {}).setBytes(1 << 20);
    }
    List<Recorder> watchers = Stream.generate(() -> watch(key("a"), false, 0)).limit(100).toList();
    world.run();
    watchers.forEach(watcher -> watcher.costNanos = SECOND / 1_000);

    write(put("a", "x".repeat(100_000)));
    runUntilMoreThan(0, watchers.getFirst());

    assertThat(watchers).allSatisfy(watcher -> assertThat(watcher.seen).hasSize(1));
  }

  @Test
  void aWatcherIsNotCalledWhileItIsAdded() {
    Recorder first = watch(everything(), false, 0);
    long revision = write(put("a", "1"));
    world.run();
    assertThat(first.seen).hasSize(1);

    Recorder second = watch(everything(), false, revision);

    assertThat(second.seen).isEmpty();
    world.run();
    assertThat(second.seen).hasSize(1);
  }

  @Test
  void aWatchFromACompactedRevisionFailsEvenIfItsEventsAreStillInMemory() {
    Recorder live = watch(everything(), false, 0);
    long first = write(put("a", "1"));
    long newest = write(put("a", "2"));
    world.run();
    store.execute(
        Command.newBuilder().setCompact(Compact.newBuilder().setRevision(newest)).build(),
        CallOptions.DEFAULT);

    Recorder early = watch(everything(), false, first);
    Recorder justRight = watch(everything(), false, newest);
    Recorder impossible = watch(everything(), false, -1);
    world.run();

    assertThat(live.seen).hasSize(2);
    assertThat(early.seen).isEmpty();
    assertThat(early.lostBefore).isEqualTo(newest);
    assertThat(justRight.seen).hasSize(1);
    assertThat(impossible.lostBefore).isEqualTo(newest);
  }

  @Test
  void aFailingWatcherDoesNotAffectTheOthers() {
    Recorder broken = watch(everything(), false, 0);
    Recorder sound = watch(everything(), false, 0);
    broken.breaks = true;
    world.run();

    write(put("a", "1"));
    world.run();
    write(put("a", "2"));
    world.run();

    assertThat(broken.broken).isTrue();
    assertThat(sound.seen).hasSize(2);
  }

  @Test
  void aBrieflySlowWatcherCatchesUpWithoutReadingTheHistory() {
    Recorder quick = watch(everything(), false, 0);
    Recorder slow = watch(key("a"), false, 0);
    world.run();
    slow.slow = true;
    for (int i = 0; i < 100; i++) {
      write(put(i % 2 == 0 ? "a" : "b", "" + i));
      world.run();
    }
    int before = keyspace.requests().size();

    slow.slow = false;
    feed.resume(slow);
    world.run();

    assertThat(quick.seen).hasSize(100);
    assertThat(slow.seen).hasSize(50);
    assertThat(keyspace.requests()).hasSize(before);
  }

  @Test
  void aThousandWatchersCostOneReadOfTheHistory() {
    List<Recorder> watchers = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      watchers.add(watch(everything(), false, 0));
    }
    world.run();
    int before = keyspace.requests().size();

    write(put("a", "1"));
    world.run();

    assertThat(watchers).allMatch(one -> one.seen.size() == 1);
    List<MvccRequest> since = keyspace.requests().subList(before, keyspace.requests().size());
    assertThat(since).as("the write, and the next long poll").hasSize(2);
  }

  private long pastReads() {
    return keyspace.requests().stream()
        .filter(request ->
            request instanceof MvccRequest.Read read && read.query().getEvents().getMaxEvents() > 0)
        .count();
  }

  /** Writes 12,000 changes, which take two reads, between keys that sort around them. */
  private long writeBusyKeysAndThenQuietOnes() {
    long first = write(put("start", "v"));
    for (int step = 0; step < 120; step++) {
      write(
          IntStream.range(0, 100)
              .mapToObj(i -> put("5busy" + i, "v"))
              .toArray(RequestOp.Builder[]::new));
    }
    write(
        IntStream.range(0, 100).mapToObj(i -> put(i + "q", "v")).toArray(RequestOp.Builder[]::new));
    return first;
  }

  @Test
  void resumedWatchersOfQuietKeysShareTheirReads() {
    long first = writeBusyKeysAndThenQuietOnes();
    List<Recorder> watchers =
        IntStream.range(0, 100).mapToObj(i -> watch(key(i + "q"), i % 2 == 0, first + i)).toList();
    world.pass(SECOND);

    assertThat(watchers).allMatch(watcher -> watcher.seen.size() == 1 && watcher.isCaughtUp());
    assertThat(pastReads()).isBetween(2L, 4L);
  }

  @Test
  void resumedWatchersOfBusyKeysShareTheirReadsButHoldUpNoOthers() {
    long first = writeBusyKeysAndThenQuietOnes();
    KeyInterval busyKeys = KeyInterval.ofPrefix(utf8("5busy"));
    List<Recorder> busy = Stream.generate(() -> watch(busyKeys, false, first)).limit(10).toList();
    Recorder quiet = watch(key("7q"), false, first);
    runUntilMoreThan(0, quiet);
    assertThat(busy.getFirst().seen).hasSizeLessThan(2_000);

    world.pass(SECOND);
    assertThat(busy).allMatch(watcher -> watcher.seen.size() == 12_000);
    assertThat(pastReads()).isLessThan(130);
  }

  @Test
  void aRevisionThatSpansSeveralPagesIsDeliveredCompletely() {
    Recorder live = watch(everything(), false, 0);
    putManyKeys();
    world.run();
    live.seen.clear();

    long revision = write(delete("k", "l"));
    world.run();
    Recorder late = watch(key("k00007"), true, revision);
    Recorder lateToo = watch(everything(), false, revision);
    world.run();

    assertThat(live.seen).hasSize(2_500);
    assertThat(late.seen).hasSize(1);
    assertThat(lateToo.seen).isEqualTo(live.seen);
  }

  @Test
  void aWatcherAddedWhileALargeRevisionIsReadGetsAllPreviousValues() {
    watch(everything(), false, 0);
    putManyKeys();
    world.run();
    long revision = write(delete("k", "l"));
    world.runOne(); // the first of three pages

    Recorder late = watch(everything(), true, revision);
    world.run();

    assertThat(late.seen).hasSize(2_500).allMatch(Event::hasPrevKv);
  }

  private void putManyKeys() {
    for (int i = 0; i < 2_500; i += 100) {
      RequestOp.Builder[] puts = new RequestOp.Builder[100];
      for (int j = 0; j < 100; j++) {
        puts[j] = put("k%05d".formatted(i + j), "v");
      }
      write(puts);
    }
  }

  @Test
  void aBugInTheFeedFailsItsWatchersAndLaterOnesAreServed() {
    Recorder first = watch(everything(), false, 0);
    world.run();
    Runnable bug =
        () -> {
          throw new IllegalStateException("as the test wants it");
        };
    feed.addListener(bug);
    write(put("a", "1"));
    assertThatIllegalStateException().isThrownBy(world::run);
    feed.removeListener(bug);
    world.run();
    assertThat(first.broken).isTrue();

    Recorder second = watch(everything(), false, 0);
    write(put("a", "2"));
    world.run();
    assertThat(second.seen).hasSize(1);
  }
}
