package dev.flotilla.mvcc;

import static dev.flotilla.simulation.model.MvccRequests.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.GetState;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.simulation.model.MvccRequests;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Deletes whose values move to the history later. */
final class LargeDeleteTest {
  private static final String VALUE = "v".repeat(700_000);

  private final SimulatedDisk disk = new SimulatedDisk();
  private TestStore store = open();

  private TestStore open() {
    return new TestStore(new InMemoryEngine(disk, "state"), MvccSettings.DEFAULT);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static Command atLevel3(Command command) {
    return command.toBuilder().setLevel(3).build();
  }

  private static void fill(TestStore into, int keys, long lease) {
    for (int i = 0; i < keys; i++) {
      into.apply(MvccRequests.txn(MvccRequests.put("k%03d".formatted(i), VALUE + i, lease)));
    }
  }

  private static List<Event> events(TestStore of, long from) {
    List<Event> events = new ArrayList<>();
    ReadEvents.Builder next = ReadEvents.newBuilder().setRevision(from).setPrevKv(true);
    while (next.getRevision() <= of.revision()) {
      EventPage page = of.query(Query.newBuilder().setEvents(next)).getEvents();
      events.addAll(page.getEventsList());
      next.setRevision(page.getNextRevision()).setOffset(page.getNextOffset());
    }
    return events;
  }

  private void assertConsistent() {
    MvccAudit audit = store.machine.audit();
    assertThat(audit.stateHash()).isEqualTo(store.machine.stateHash());
    assertThat(audit.keys()).isEqualTo(store.machine.stats().keys());
    assertThat(audit.keyspaceHash())
        .isEqualTo(
            store
                .query(Query.newBuilder().setState(GetState.getDefaultInstance()))
                .getState()
                .getHash());
  }

  @Test
  void deletingOver64MebibytesInOneRevisionNeedsLevel3() {
    fill(store, 100, 0);
    Command delete = MvccRequests.txn(MvccRequests.deleteAll());
    assertThat(store.apply(delete).getStatus()).isEqualTo(Status.STATUS_TOO_LARGE);

    CommandResult result = store.apply(atLevel3(delete));

    assertThat(result.getTxn().getResponses(0).getResponseDeleteRange().getDeleted())
        .isEqualTo(100);
    assertThat(store.range(MvccRequests.allKeys()).getCount()).isZero();
    assertThat(store.events(result.getRevision(), 0).getEvents().getEventsCount()).isEqualTo(100);
    assertThat(store.work()).as("entries that move the values").isGreaterThan(20);
    assertConsistent();
  }

  @Test
  void readersSeeTheSameBeforeAndAfterTheValuesHaveMoved() {
    try (TestStore atOnce = new TestStore()) {
      fill(store, 16, 0);
      fill(atOnce, 16, 0);
      long full = store.revision();
      store.apply(atLevel3(MvccRequests.txn(MvccRequests.deleteAll())));
      atOnce.apply(MvccRequests.txn(MvccRequests.deleteAll()));
      store.machine.flush();
      store.close();
      store = new TestStore(new InMemoryEngine(disk, "state"), MvccSettings.DEFAULT, false);

      for (Command next :
          List.of(
              MvccRequests.tick(),
              MvccRequests.txn(MvccRequests.put("k015", "again")),
              MvccRequests.compact(full + 2),
              MvccRequests.tick())) {
        long oldest = Math.max(full, store.machine.stats().compactRevision());
        assertThat(events(store, oldest).equals(events(atOnce, oldest))).isTrue();
        for (long revision : new long[] {0, oldest}) {
          RangeRequest.Builder last =
              MvccRequests.allKeys().setKey(utf8("k014")).setRevision(revision);
          assertThat(store.range(last).equals(atOnce.range(last))).isTrue();
        }
        assertThat(store.apply(next)).isEqualTo(atOnce.apply(next));
        assertConsistent();
      }
      store.work();
      assertThat(store.machine.stateHash()).isEqualTo(atOnce.machine.stateHash());
    }
  }

  @Test
  void aRefusedTransactionLeavesNothingToMove() {
    fill(store, 8, 0);

    CommandResult result =
        store.apply(
            atLevel3(
                MvccRequests.txn(MvccRequests.deleteAll(), MvccRequests.put("k007", "v", 404))));
    store.work();

    assertThat(result.getStatus()).isEqualTo(Status.STATUS_LEASE_NOT_FOUND);
    assertThat(store.range(MvccRequests.allKeys().setCountOnly(true)).getCount()).isEqualTo(8);
    assertConsistent();
  }

  @Test
  void theEndOfALeaseMovesItsValuesInSteps() {
    store.apply(atLevel3(MvccRequests.grant(7, 2)));
    fill(store, 12, 7);
    long full = store.revision();

    store.tickAfter(3_000);

    assertThat(store.revision()).isEqualTo(full + 1);
    assertThat(store.machine.stats().keys()).isZero();
    assertThat(store.work()).isGreaterThan(2);
    assertConsistent();
  }
}
