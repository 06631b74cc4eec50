package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.ALWAYS;
import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.batch;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.from;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.take;
import static dev.flotilla.kv.Commands.touch;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.kv.TypedSteps.change;
import static dev.flotilla.kv.TypedSteps.content;
import static dev.flotilla.kv.TypedSteps.create;
import static dev.flotilla.kv.TypedSteps.loose;
import static dev.flotilla.kv.TypedSteps.readParts;
import static dev.flotilla.kv.TypedSteps.splice;
import static dev.flotilla.kv.TypedSteps.with;
import static dev.flotilla.proto.kv.v1.Keep.KEEP_OUTCOME;
import static dev.flotilla.proto.kv.v1.Status.STATUS_INVALID;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.ValueType.VALUE_TYPE_HASH;
import static dev.flotilla.proto.kv.v1.ValueType.VALUE_TYPE_LIST;
import static dev.flotilla.proto.kv.v1.ValueType.VALUE_TYPE_STRING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how reads, writes, listings and watches handle keys that are not strings. */
final class TypedKeyTest {
  private final KvReplica replica = KvReplica.owningAll();

  @Test
  void onlyAGetThatKnowsTypesSeesATypedKey() {
    replica.apply(create("h", "root"));

    QueryResult refused = replica.get("h");
    QueryResult found = replica.query(knowing(Commands.get("h")));

    assertThat(refused.getStatus()).isEqualTo(STATUS_INVALID);
    assertThat(refused.getType()).isEqualTo(VALUE_TYPE_HASH);
    assertThat(refused.getMessage()).contains("Redis hash");
    assertThat(refused.getValue().isEmpty()).isTrue();
    assertThat(replica.query(Commands.head("h")).getStatus()).isEqualTo(STATUS_INVALID);
    assertThat(found.getType()).isEqualTo(VALUE_TYPE_HASH);
    assertThat(found.getValue()).isEqualTo(utf8("root"));
  }

  @Test
  void aStringOperationOnAHashFailsAndItsRetryGetsTheSameAnswer() {
    List<Command> commands =
        List.of(
            add("h", 1),
            take("h"),
            touch("h", 5, ALWAYS, true),
            txn(put("other", "v"), read("h")),
            batch(0, add("h", 1)));
    int seq = 0;
    for (Command command : commands) {
      replica.apply(create("h", "7"));
      Command numbered = from(1, ++seq, command);

      CommandResult answer = replica.apply(numbered);

      CommandResult result = command.hasBatch() ? answer.getResults(0) : answer;
      assertThat(result.getStatus()).isEqualTo(STATUS_INVALID);
      assertThat(result.getType()).isEqualTo(VALUE_TYPE_HASH);
      assertThat(result.getMessage()).contains("Redis hash");
      assertThat(result.hasValue()).isFalse();
      assertThat(replica.get("h").getChangeRevision()).isEqualTo(result.getRevision());
      replica.apply(put("h", "7"));
      assertThat(replica.apply(numbered)).isEqualTo(answer);
    }
    assertThat(replica.get("other").getStatus()).isEqualTo(STATUS_NOT_FOUND);
  }

  @Test
  void aListNamesTheTypeOrRefusesTheKey() {
    replica.applyEntry(put("a", "1"), create("b", "root"), put("c", "3"));
    Query.Builder list = Commands.list("", 10).toBuilder();
    list.getListBuilder().setMaxValueBytes(100);

    List<KeyInfo> keys = replica.query(knowing(list.build())).getKeysList();

    assertThat(keys)
        .map(KeyInfo::getType)
        .containsExactly(VALUE_TYPE_STRING, VALUE_TYPE_HASH, VALUE_TYPE_STRING);
    assertThat(keys).map(KeyInfo::hasValue).containsExactly(true, false, true);
    for (Query old : List.of(list.build(), Commands.list("b", 10))) {
      assertThat(replica.query(old).getStatus()).isEqualTo(STATUS_INVALID);
      assertThat(replica.query(old).getMessage()).contains("Redis hash");
      assertThat(replica.query(old).getKeysList()).isEmpty();
    }
    assertThat(replica.query(Commands.list("c", 10)).getKeysList()).hasSize(1);
  }

  @Test
  void aWatchThatDoesNotKnowTypesIsToldThatItMissedTheEntry() {
    replica.apply(put("a", "1"));
    replica.applyEntry(put("b", "2"), create("h", "root"));
    replica.apply(delete("h"));

    var before = history(since(2));
    var atIt = history(since(3));

    assertThat(texts(since(2))).containsExactly("a=1");
    assertThat(before.getEvents().getNextRevision()).isEqualTo(3);
    assertThat(atIt.getStatus()).isEqualTo(dev.flotilla.proto.mvcc.v1.Status.STATUS_COMPACTED);
    assertThat(atIt.getCompactRevision()).isEqualTo(4);
    assertThat(texts(since(4))).containsExactly("h deleted");
    assertThat(texts(since(2).setKey(utf8("b")))).containsExactly("b=2");
  }

  @Test
  void eventsHaveTypesAndPassFilters() {
    Command list = with(create("l", "root"), put -> put.setType(VALUE_TYPE_LIST).setTtlMillis(5));
    replica.applyEntry(put("s", "1"), create("h", "root"), list, delete("h"));
    replica.tickAfter(5);

    assertThat(texts(since(2).setKnowsTypes(true)))
        .containsExactly("s=1", "h= type 1", "l= type 2", "h deleted type 1", "l expired type 2");
    assertThat(texts(since(2).setKnowsTypes(true).setOmitTypes(0b11)))
        .containsExactly("l= type 2", "l expired type 2");
    assertThat(texts(since(2).setKnowsTypes(true).setOnlyRemovals(true)))
        .containsExactly("h deleted type 1", "l expired type 2");
    assertThat(texts(since(2).setKey(utf8("s")).setOmitValues(true))).containsExactly("s=");
  }

  @Test
  void aKeyExpiresAtTheTimeThatAWriteNames() {
    long now = replica.nowMillis;
    Command.Builder touch = touch("later", 0, ALWAYS, false).toBuilder();
    touch.getTouchBuilder().setExpiresAtMillis(TxnLimits.MAX_EXPIRES_AT_MILLIS);

    replica.applyEntry(
        until("soon", now + 50), until("past", 1), until("later", now + 50), touch.build());

    assertThat(replica.get("past").getStatus()).isEqualTo(STATUS_NOT_FOUND);
    assertThat(replica.get("soon").getExpiresAtMillis()).isEqualTo(now + 50);
    replica.tickAfter(50);
    assertThat(replica.machine.stats().keys()).isOne();
    assertThat(replica.get("later").getExpiresAtMillis())
        .isEqualTo(TxnLimits.MAX_EXPIRES_AT_MILLIS);
  }

  @Test
  void aReadReturnsTheGroupsCurrentTimeWithoutAWrite() {
    replica.apply(putFor("k", "v", 900));
    replica.groupMillis = replica.nowMillis + 400;

    List<CommandResult> results =
        replica.query(loose(readParts("k"), readParts("absent"))).getEvaluated().getResultsList();

    assertThat(results).map(CommandResult::getClockMillis).containsOnly(replica.groupMillis);
    assertThat(results.getFirst().getExpiresAtMillis()).isEqualTo(replica.nowMillis + 900);
    assertThat(results.getFirst().getExpiresInMillis()).isEqualTo(500);
    assertThat(results.getLast().getStatus()).isEqualTo(STATUS_NOT_FOUND);
  }

  @Test
  void malformedOperationsHaveNoEffect() {
    Command.Builder partsOfAString = read("k").toBuilder();
    partsOfAString.getReadBuilder().addParts(1);
    List<Command> commands =
        List.of(
            until("k", -1),
            until("k", TxnLimits.MAX_EXPIRES_AT_MILLIS + 1),
            with(until("k", 5), put -> put.setTtlMillis(5)),
            with(put("k", "v"), put -> put.setTypeValue(100)),
            create("k", "not in a transaction", content(1, "x")),
            change("k", "not in a transaction"),
            txn(with(put("k", "v"), put -> put.addEdits(content(1, "x")))),
            txn(create("k", "v", splice(1))),
            txn(create("k", "v", content(1, "x").toBuilder().setDelete(true).build())),
            txn(readParts("k")),
            txn(KEEP_OUTCOME, partsOfAString.build()),
            txn(KEEP_OUTCOME, readParts("k", new long[TxnLimits.MAX_PARTS + 1])));

    assertThat(commands)
        .map(command -> replica.apply(command).getStatus())
        .containsOnly(STATUS_INVALID);
    assertThat(replica.machine.stats().keys()).isZero();
  }

  private static Command until(String key, long atMillis) {
    return with(put(key, "v"), put -> put.setExpiresAtMillis(atMillis));
  }

  private static Query knowing(Query query) {
    return query.toBuilder().setKnowsTypes(true).build();
  }

  private static ReadEvents.Builder since(long index) {
    return ReadEvents.newBuilder().setRevision(index);
  }

  private dev.flotilla.proto.mvcc.v1.QueryResult history(ReadEvents.Builder read) {
    return Messages.parse(
        dev.flotilla.proto.mvcc.v1.QueryResult.parser(),
        replica.machine.query(Query.newBuilder().setEvents(read).build().toByteArray(), 0));
  }

  private List<String> texts(ReadEvents.Builder read) {
    return history(read).getEvents().getEventsList().stream().map(TypedKeyTest::text).toList();
  }

  private static String text(Event event) {
    String removal = event.getExpired() ? " expired" : " deleted";
    return event.getKv().getKey().toStringUtf8()
        + (event.getType() == Event.EventType.PUT
            ? "=" + event.getKv().getValue().toStringUtf8()
            : removal)
        + (event.getValueType() == 0 ? "" : " type " + event.getValueType());
  }
}
