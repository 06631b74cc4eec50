package dev.flotilla.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.common.range.RangePages;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.Settings;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.model.MvccRequests;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Reading in pages, past revisions and compaction. */
class HistoryTest {
  private final TestStore store =
      new TestStore(new MvccSettings(8 << 20, 9_999, 9_999, 8 << 20, 2, 10, 16, 60_000, 60_000, 0));

  @AfterEach
  void close() {
    store.close();
  }

  private List<Event> readAllEvents(long from, List<Integer> pageSizes) {
    List<Event> all = new ArrayList<>();
    long revision = from;
    int offset = 0;
    while (revision <= store.revision()) {
      EventPage page = store.events(revision, offset).getEvents();
      if (page.getNextOffset() == 0 && page.getEventsCount() > 0) {
        assertThat(page.getEvents(page.getEventsCount() - 1).getKv().getModRevision())
            .as("the last revision is complete")
            .isLessThan(page.getNextRevision());
      }
      all.addAll(page.getEventsList());
      pageSizes.add(page.getEventsCount());
      revision = page.getNextRevision();
      offset = page.getNextOffset();
    }
    return all;
  }

  @Test
  void pagesOfEventsEndBetweenRevisions() {
    for (int i = 0; i < 500; i++) {
      store.apply(
          MvccRequests.txn(
              MvccRequests.put("a", "" + i),
              MvccRequests.put("b", "" + i),
              MvccRequests.put("c", "" + i)));
    }
    List<Integer> pages = new ArrayList<>();
    List<Event> events = readAllEvents(2, pages);
    assertThat(pages).containsExactly(999, 501);
    assertThat(events).hasSize(1_500);
    assertThat(events).extracting(event -> event.getKv().getModRevision()).isSorted();
    assertThat(events.get(1_000).getKv().getValue().toStringUtf8()).isEqualTo("333");
  }

  @Test
  void aRevisionLargerThanAPageComesInParts() {
    store.apply(MvccRequests.txn(MvccRequests.put("first", "v")));
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 2_500; i++) {
      txn.addSuccess(MvccRequests.put("k" + i, "v"));
    }
    store.apply(MvccRequests.txn(txn));
    store.apply(MvccRequests.txn(MvccRequests.put("last", "v")));
    List<Integer> pages = new ArrayList<>();
    assertThat(readAllEvents(2, pages)).hasSize(2_502).doesNotHaveDuplicates();
    assertThat(pages).containsExactly(1, 1_000, 1_000, 501);
  }

  @Test
  void largeValuesEndAPageEarlier() {
    for (int i = 0; i < 6; i++) {
      store.apply(MvccRequests.txn(MvccRequests.put("k" + i, "v".repeat(400_000))));
    }
    List<Integer> pages = new ArrayList<>();
    assertThat(readAllEvents(1, pages)).hasSize(6);
    assertThat(pages).containsExactly(3, 3);
  }

  @Test
  void aFutureStartRevisionReturnsNoEventsAndDoesNotAdvance() {
    EventPage page = store.events(store.revision() + 5, 0).getEvents();
    assertThat(page.getEventsList()).isEmpty();
    assertThat(page.getNextRevision()).isEqualTo(store.revision() + 5);
  }

  @Test
  void aLargeRangeIsReadInPagesAtOneRevision() {
    for (int from = 0; from < 25_000; from += 5_000) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = from; i < from + 5_000; i++) {
        txn.addSuccess(MvccRequests.put("k%05d".formatted(i), "%05d".formatted(99_999 - i)));
      }
      store.apply(MvccRequests.txn(txn));
    }
    List<RangeRequest.Builder> ranges =
        List.of(
            MvccRequests.allKeys(),
            MvccRequests.allKeys().setLimit(12_000),
            MvccRequests.allKeys().setLimit(10_000).setKeysOnly(true),
            MvccRequests.allKeys().setCountOnly(true),
            MvccRequests.allKeys().setLimit(7).setSortOrder(RangeRequest.SortOrder.DESCEND),
            MvccRequests.allKeys()
                .setKeysOnly(true)
                .setLimit(3)
                .setSortTarget(RangeRequest.SortTarget.VALUE));
    for (RangeRequest.Builder range : ranges) {
      range.setRevision(6);
      RangeResponse paged = inPages(range.build(), true);
      assertThat(paged.getCount()).as("%s", range).isEqualTo(25_000);
      assertThat(paged.getMore()).isEqualTo(range.getLimit() > 0);
      assertThat(paged.getKvsCount())
          .isEqualTo(
              range.getCountOnly() ? 0 : range.getLimit() > 0 ? (int) range.getLimit() : 25_000);
    }
    assertThat(inPages(ranges.get(4).build(), false).getKvsList())
        .extracting(kv -> kv.getKey().toStringUtf8())
        .startsWith("k24999", "k24998");
    assertThat(inPages(ranges.get(5).build(), false).getKvsList())
        .extracting(kv -> kv.getKey().toStringUtf8() + kv.getValue().toStringUtf8())
        .containsExactly("k24999", "k24998", "k24997");
  }

  /**
   * Reads the range in pages. If {@code disturbed}, writes between the pages, which must not affect
   * the result.
   */
  private RangeResponse inPages(RangeRequest range, boolean disturbed) {
    RangePages pages = new RangePages(range);
    int count = 0;
    for (Optional<RangeRequest> next = Optional.of(pages.first()); next.isPresent(); count++) {
      next = pages.add(store.query(Query.newBuilder().setRange(next.get())).getRange());
      if (disturbed) {
        store.apply(MvccRequests.txn(MvccRequests.delete("k%05d".formatted(24_000 + count))));
        store.apply(MvccRequests.txn(MvccRequests.put("k%05d-new".formatted(23_000), "v")));
      }
    }
    assertThat(count).isGreaterThan(1);
    return pages.response();
  }

  /** A read at an old revision visits only a few records, even for a key with many versions. */
  @Test
  void anOldRevisionIsReadPastManyVersionsOfAKey() {
    store.apply(MvccRequests.txn(MvccRequests.put("a", "0"), MvccRequests.put("b", "0")));
    for (int i = 1; i <= 300; i++) {
      store.apply(MvccRequests.txn(MvccRequests.put("a", "" + i)));
    }
    for (long revision : new long[] {2, 3, 150, 301, 302}) {
      assertThat(store.range(MvccRequests.allKeys().setRevision(revision)).getKvsList())
          .as("at %d", revision)
          .extracting(kv -> kv.getKey().toStringUtf8() + kv.getValue().toStringUtf8())
          .containsExactly("a" + (revision - 2), "b0");
    }
  }

  @Test
  void compactedHistoryIsUnreadableAtOnceAndRemovedInSteps() {
    for (int i = 0; i < 95; i++) {
      store.apply(MvccRequests.txn(MvccRequests.put("k" + i % 3, "" + i)));
    }
    long newest = store.revision();
    store.apply(MvccRequests.compact(newest));
    QueryResult refused = store.events(newest - 1, 0);
    assertThat(refused.getStatus()).isEqualTo(Status.STATUS_COMPACTED);
    assertThat(refused.getCompactRevision()).isEqualTo(newest);
    assertThat(store.events(newest, 0).getEvents().getEventsCount()).isEqualTo(1);
    assertThat(store.work()).isEqualTo(10);
    assertThat(store.range(MvccRequests.allKeys().setRevision(newest)).getCount()).isEqualTo(3);
    assertThat(store.machine.wake()).isEmpty();
  }

  @Test
  void automaticCompactionKeepsTheHistoryNearItsConfiguredLength() {
    try (TestStore other =
        new TestStore(new MvccSettings(1 << 20, 128, 10, 1 << 20, 2, 10, 16, 60_000, 60_000, 20))) {
      for (int i = 0; i < 200; i++) {
        other.apply(MvccRequests.txn(MvccRequests.put("k", "" + i)));
        assertThat(other.revision() - other.machine.stats().compactRevision())
            .isBetween(Math.min(20, other.revision()), 42L);
      }
    }
  }

  /** Clients replace everything in one transaction: the delete is unbounded. */
  @Test
  void aKeyMayBeDeletedAndPutAgainInOneRevision() {
    store.apply(MvccRequests.txn(MvccRequests.put("a", "old"), MvccRequests.put("b", "old")));
    RequestOp[] replace = {MvccRequests.deleteAll(), MvccRequests.put("a", "new")};
    assertThat(store.apply(MvccRequests.txn(replace)).getStatus()).isEqualTo(Status.STATUS_OK);
    assertThat(store.range(MvccRequests.allKeys()).getKvsList())
        .singleElement()
        .satisfies(kv -> {
          assertThat(kv.getVersion()).isEqualTo(1);
          assertThat(kv.getCreateRevision()).isEqualTo(3);
        });
    assertThat(store.events(3, 0).getEvents().getEventsList())
        .extracting(event -> event.getType() + " " + event.getKv().getKey().toStringUtf8())
        .containsExactly("DELETE a", "DELETE b", "PUT a");
    store.apply(MvccRequests.txn(replace));
    assertThat(store.events(3, 0).getEvents().getEvents(2).getKv().getValue().toStringUtf8())
        .isEqualTo("new");
    assertThat(store.range(MvccRequests.allKeys().setRevision(2)).getCount()).isEqualTo(2);
    assertThat(store.range(MvccRequests.allKeys().setRevision(3)).getCount()).isEqualTo(1);
  }

  @Test
  void aRaisedRevisionIsCompactedAndNeverLowersTheRevision() {
    store.apply(MvccRequests.txn(MvccRequests.put("k", "v")));
    Command.Builder raise =
        Command.newBuilder().setRaiseRevision(RaiseRevision.newBuilder().setRevision(5_014));
    assertThat(store.apply(raise.build()).getStatus())
        .as("below level 3")
        .isEqualTo(Status.STATUS_INVALID);

    store.apply(raise.setLevel(3).build());
    store.apply(MvccRequests.txn(MvccRequests.put("l", "v")));
    store.apply(raise.build());
    store.work();

    assertThat(store.revision()).isEqualTo(5_015);
    assertThat(store.events(5_013, 0).getStatus()).isEqualTo(Status.STATUS_COMPACTED);
    assertThat(store.range(MvccRequests.allKeys().setRevision(5_014)).getCount()).isEqualTo(1);
  }

  @Test
  void automaticCompactionCanBeTurnedOnLater() {
    SimulatedDisk disk = new SimulatedDisk();
    try (TestStore before =
        new TestStore(new InMemoryEngine(disk, "state"), MvccSettings.DEFAULT)) {
      for (int i = 0; i < 50; i++) {
        before.apply(MvccRequests.txn(MvccRequests.put("k", "v")));
      }
      before.machine.flush();
    }
    MvccSettings keepTen = MvccSettings.of(Settings.newBuilder().setKeepRevisions(10).build());
    try (TestStore after = new TestStore(new InMemoryEngine(disk, "state"), keepTen)) {
      after.tickAfter(1);

      assertThat(after.machine.stats().compactRevision()).isEqualTo(41);
    }
  }

  @Test
  void anUnknownCommandOfALeaderStopsTheReplica() {
    byte[] unknown = {(byte) 0x9A, 0x03, 0}; // field 51, empty
    assertThat(store.applyBytes(unknown).getStatus())
        .as("a client's")
        .isEqualTo(Status.STATUS_INVALID);
    CommittedEntry own =
        new CommittedEntry(
            store.machine.applied().index() + 1, 1, store.nowMillis, List.of(unknown));

    assertThatThrownBy(() -> store.machine.apply(List.of(own)))
        .hasMessageContaining("does not know");
  }
}
