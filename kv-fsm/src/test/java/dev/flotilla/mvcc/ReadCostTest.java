package dev.flotilla.mvcc;

import static dev.flotilla.simulation.model.MvccRequests.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangePages;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.simulation.model.MvccRequests;
import java.util.BitSet;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bounds the cost of reads, in records and tombstones scanned, as a store grows and ages. */
final class ReadCostTest {
  private final WriteBackEngine engine =
      new WriteBackEngine(
          new InMemoryEngine(new SimulatedDisk(), "state"),
          Runnable::run,
          64 << 20,
          MvccStateMachine.SCANNED_PREFIX);
  private final TestStore store = new TestStore(engine, MvccSettings.DEFAULT);

  @AfterEach
  void close() {
    store.close();
  }

  private static String key(String prefix, int number) {
    return "%s%06d".formatted(prefix, number);
  }

  private void put(String prefix, int from, int to) {
    for (int first = from; first < to; first += 100) {
      store.apply(
          MvccRequests.txn(
              IntStream.range(first, Math.min(to, first + 100))
                  .mapToObj(i -> MvccRequests.put(key(prefix, i), "v"))
                  .toArray(RequestOp[]::new)));
    }
  }

  private static RangeRequest.Builder prefix(String prefix) {
    return RangeRequest.newBuilder()
        .setKey(utf8(prefix))
        .setRangeEnd(KeyInterval.afterPrefix(utf8(prefix)));
  }

  private RangeResponse read(RangeRequest.Builder range) {
    RangePages pages = new RangePages(range.build());
    for (Optional<RangeRequest> next = Optional.of(pages.first()); next.isPresent(); ) {
      next = pages.add(store.query(Query.newBuilder().setRange(next.get())).getRange());
    }
    return pages.response();
  }

  private long steps() {
    return store.machine.engineUsage().readSteps();
  }

  @Test
  void compactedVersionsOfOtherKeysDoNotIncreaseTheCostOfARead() {
    put("app/", 0, 1_000);
    for (int round = 0; round < 100; round++) {
      put("other/", 0, 125);
    }
    long revision = store.revision();
    store.apply(MvccRequests.compact(revision));
    store.work();
    put("writer", 0, 1);
    long before = steps();

    assertThat(read(prefix("app/").setRevision(revision)).getKvsCount()).isEqualTo(1_000);

    assertThat(steps() - before).isLessThan(1_100);
  }

  @Test
  void readingThePastJustAfterALargeDeleteCostsInProportionToTheKeys() {
    int keys = 10_000;
    // So many bytes of values are moved to the history only later.
    String value = "v".repeat(1_000);
    for (int first = 0; first < keys; first += 100) {
      store.apply(
          MvccRequests.txn(
              IntStream.range(first, first + 100)
                  .mapToObj(i -> MvccRequests.put(key("k/", i), value))
                  .toArray(RequestOp[]::new)));
    }
    long revision = store.revision();
    store.apply(
        MvccRequests.txn(MvccRequests.deleteAll()).toBuilder().setLevel(Levels.NEWEST).build());
    long before = steps();

    assertThat(read(prefix("k/").setRevision(revision).setLimit(1)).getCount()).isEqualTo(keys);

    assertThat(steps() - before).isLessThan(8L * keys);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void readingInPagesCostsInProportionToTheKeys(boolean atOneRevision) {
    int keys = 30_000;
    put("k/", 0, keys);
    RangeRequest.Builder page =
        prefix("k/").setLimit(500).setRevision(atOneRevision ? store.revision() : 0);
    long before = steps();

    for (int seen = 0; seen < keys; seen += 500) {
      RangeResponse response = read(page);
      assertThat(response.getCount()).isEqualTo(keys - seen);
      assertThat(response.getMore()).isEqualTo(seen + 500 < keys);
      page.setKey(KeyInterval.after(response.getKvs(499).getKey()));
      put("writer", 0, 1);
    }

    assertThat(steps() - before).isLessThan(5L * keys);
  }

  @Test
  void aRangeWithMoreBlocksThanTheCacheHoldsIsNotScannedForEachCount() {
    int keys = 30_000;
    put("k/", 0, keys);
    MvccState state = new MvccState(engine);
    KeyCounts counts = new KeyCounts(state, new KeyScan(state), /* maxMemoryBytes= */ 8 << 10);
    long before = steps();

    for (int seen = 0; seen < keys; seen += 1_000) {
      KeyInterval rest = KeyInterval.ofPrefix(utf8("k/")).startingAt(utf8(key("k/", seen)));
      RangeReader.ReadBudget budget = new RangeReader.ReadBudget(keys + 1, Long.MAX_VALUE);
      assertThat(counts.count(rest, state.revision(), budget).keys()).isEqualTo(keys - seen);
    }

    assertThat(steps() - before).isLessThan(3L * keys);
  }

  @Test
  void countsAreExactAtEveryRevisionWhileKeysComeAndGo() {
    Random random = new Random(3);
    NavigableMap<Long, BitSet> history = new TreeMap<>();
    BitSet keys = new BitSet();
    for (int round = 0; round < 600; round++) {
      int from = random.nextInt(3_000);
      int to = from + 1 + random.nextInt(random.nextInt(5) == 0 ? 300 : 5);
      boolean put = random.nextInt(3) > 0;
      keys.set(from, to, put);
      if (put) {
        put("k/", from, to);
      } else {
        store.apply(
            MvccRequests.txn(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder()
                            .setKey(utf8(key("k/", from)))
                            .setRangeEnd(utf8(key("k/", to))))
                    .build()));
      }
      history.put(store.revision(), (BitSet) keys.clone());
      if (round % 150 == 149) {
        history.headMap(history.floorKey(store.revision() - 10)).clear();
        store.apply(MvccRequests.compact(history.firstKey()));
      }
      long revision = history.ceilingKey(store.revision() - random.nextInt(40));
      int start = random.nextInt(1_500);
      int end = start + random.nextInt(2_000);
      RangeRequest.Builder range =
          RangeRequest.newBuilder()
              .setKey(utf8(key("k/", start)))
              .setRangeEnd(utf8(key("k/", end)))
              .setRevision(revision)
              .setLimit(1)
              .setCountOnly(random.nextBoolean());

      assertThat(read(range).getCount())
          .isEqualTo(history.get(revision).get(start, end).cardinality());
    }
  }
}
