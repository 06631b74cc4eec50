package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a names-only listing returns the same keys as a full listing, and reads only records
 * that may have expired.
 */
final class NameListingTest {
  private static final int KEYS = 100;

  private final KvReplica replica =
      new KvReplica(
          new WriteBackEngine(
              new InMemoryEngine(new SimulatedDisk(), "state"),
              Runnable::run,
              64 << 10,
              KvStateMachine.SCANNED_PREFIX),
          new KvOptions(1, List.of(KvReplica.ALL_SLOTS)));

  @BeforeEach
  void fill() {
    replica.applyBytes(replica.machine.wake().orElseThrow().command());
    replica.applyEntry(
        IntStream.range(0, KEYS)
            .mapToObj(i -> i % 2 == 0 ? put("k" + i, "v") : putFor("k" + i, "v", 60_000))
            .toArray(Command[]::new));
  }

  @AfterEach
  void close() {
    replica.close();
  }

  private List<String> list(int limit, boolean namesOnly) {
    Query.Builder query =
        Commands.list("", limit).toBuilder().setKnowsTypes(true).setIgnoresLocks(true);
    query.getListBuilder().setFollowsMoves(true).setNamesOnly(namesOnly);
    QueryResult page = replica.query(query.build());
    assertThat(page.getStatus()).isEqualTo(Status.STATUS_OK);
    return page.getKeysList().stream().map(info -> info.getKey().toStringUtf8()).toList();
  }

  private void assertLists(int keys) {
    assertThat(list(1_000, true)).hasSize(keys).isEqualTo(list(1_000, false));
    assertThat(list(10, true)).isEqualTo(list(10, false));
  }

  @Test
  void listingNamesTakesOneEngineStepPerKey() {
    long before = replica.engine.usage().readSteps();
    assertThat(list(1_000, true)).hasSize(KEYS);
    assertThat(replica.engine.usage().readSteps() - before).isLessThan(KEYS + 10);
  }

  @Test
  void keysThatHaveExpiredButAreNotSweptAreLeftOut() {
    replica.groupMillis = replica.nowMillis + 59_999;
    assertLists(KEYS);
    replica.groupMillis++;
    assertLists(KEYS / 2);
    replica.tickAfter(60_000);
    assertThat(replica.machine.stats().keys()).isEqualTo(KEYS / 2);
  }

  @Test
  void aKeyThatExpiredUnderALockIsLeftOut() {
    replica.applyEntry(
        putFor("a", "v", 100), TxnSteps.prepare(TxnSteps.attempt(1, "b"), TxnSteps.read("a")));
    replica.tickAfter(100);
    assertThat(replica.machine.stats().keys()).isEqualTo(KEYS + 1);
    assertLists(KEYS);
  }

  @Test
  void aKeyThatExpiredDuringAMoveIsLeftOut() {
    replica.apply(putFor("{t}a", "v", 100));
    try (KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT)) {
      MoveSteps move = new MoveSteps(replica, target, 2);
      MoveSteps.ok(MoveSteps.send(replica, move.freeze()));
      replica.tickAfter(100);
      MoveSteps.ok(MoveSteps.send(replica, move.abort(false)));
    }
    assertThat(replica.machine.stats().keys()).isEqualTo(KEYS + 1);
    assertLists(KEYS);
  }
}
