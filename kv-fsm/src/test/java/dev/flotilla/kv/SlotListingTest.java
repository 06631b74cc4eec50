package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SlotListingTest {
  private static final int A = Slots.of(ByteString.copyFromUtf8("a"));
  private static final int T = Slots.of(ByteString.copyFromUtf8("t"));

  private final KvReplica replica =
      new KvReplica(
          new InMemoryEngine(new SimulatedDisk(), "state"),
          new KvOptions(1, List.of(KvReplica.ALL_SLOTS)));

  @BeforeEach
  void fill() {
    replica.applyBytes(replica.machine.wake().orElseThrow().command());
    replica.applyEntry(
        put("j{a}", "v"), put("k{a}", "v"), put("l{a}", "v"), putFor("k{t}", "v", 100));
  }

  @AfterEach
  void close() {
    replica.close();
  }

  /** Lists the prefix k. */
  private QueryResult list(String resumeKey, Integer... slots) {
    Query.Builder query = Query.newBuilder();
    query
        .getListBuilder()
        .setFrom(ByteString.copyFromUtf8("k"))
        .setTo(ByteString.copyFromUtf8("l"))
        .getSlotsBuilder()
        .addAllSlots(List.of(slots))
        .setResumeKey(ByteString.copyFromUtf8(resumeKey));
    return replica.query(query.build());
  }

  private static List<String> names(QueryResult page) {
    return page.getKeysList().stream().map(key -> key.getKey().toStringUtf8()).toList();
  }

  @Test
  void onlyLiveKeysOfTheRangeAreListed() {
    assertThat(names(list("a", A, T))).containsExactly("k{a}", "k{t}");
    assertThat(names(list("z", A, T))).containsExactly("k{t}");
    replica.groupMillis = replica.nowMillis + 100;
    assertThat(names(list("", A, T))).containsExactly("k{a}");
    assertThat(list("", Slots.COUNT).getStatus()).isEqualTo(Status.STATUS_INVALID);
  }

  @Test
  void aLargeSlotContinuesOnTheNextPage() {
    replica.applyEntry(
        IntStream.range(0, 750).mapToObj(i -> put("k{a}" + i, "v")).toArray(Command[]::new));
    QueryResult first = list("", A, T);
    QueryResult second = list(first.getNextKey().substring(2).toStringUtf8(), A, T);

    assertThat(Stream.concat(names(first).stream(), names(second).stream()))
        .hasSize(752)
        .doesNotHaveDuplicates();
    assertThat(second.getNextKey().toByteArray()).containsExactly(0, 2);
  }

  private void assertWaitsForT() {
    assertThat(list("", A, T).getNextKey().toByteArray()).containsExactly(0, 1);
    assertThat(list("", T, A).getStatus()).isEqualTo(Status.STATUS_SLOT_MOVING);
  }

  @Test
  void aPageEndsBeforeASlotWhereATransactionCreatesAKey() {
    replica.applyEntry(TxnSteps.prepare(TxnSteps.attempt(1, "b"), put("k{t}new", "v")));
    assertWaitsForT();
  }

  @Test
  void aPageEndsBeforeASlotOfALargeTransaction() {
    Command.Builder lock = Command.newBuilder();
    lock.getLargeStepBuilder()
        .setKind(LargeStep.Kind.KIND_LOCK)
        .setAttempt(TxnSteps.attempt(1, "b"))
        .addOpsBuilder()
        .getCheckBuilder()
        .setKey(ByteString.copyFromUtf8("k{t}new"));
    replica.applyEntry(lock.build());
    assertWaitsForT();
  }

  @Test
  void aPageEndsBeforeASlotThatIsMoving() {
    try (KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT)) {
      MoveSteps.ok(MoveSteps.send(replica, new MoveSteps(replica, target, 2).freeze()));
    }
    assertWaitsForT();
  }
}
