package dev.flotilla.kv;

import static dev.flotilla.kv.FuzzedMessages.parsed;
import static dev.flotilla.kv.FuzzedMessages.texts;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.testing.Fuzzer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * H30: every fuzzed command and query gets a result, which is the same on all replicas. Fuzzing the
 * text format yields messages that parse but have unusual contents.
 */
@Isolated("the fuzzer reads System.out")
class KvFuzzTest {
  private static final Attempt ATTEMPT = TxnSteps.attempt(5, "t");
  private static final CommandResult PREPARED =
      CommandResult.newBuilder()
          .addLocks(SlotLock.newBuilder().setSlot(TxnSteps.slotOf("a")).setNumber(1))
          .addResults(CommandResult.newBuilder().setStatus(Status.STATUS_OK).setRevision(1))
          .build();
  private static final List<Command> COMMANDS =
      List.of(
          Commands.put("a", "1", Commands.ifRevision(5), 1_000),
          Commands.put("{a}b", "1", Commands.IF_ABSENT),
          Commands.from(3, 4, 2, Commands.put("a", "value")),
          Commands.from(3, 5, 2, Commands.add("n", 7)),
          Commands.delete("a", Commands.IF_PRESENT),
          Commands.from(3, 6, 2, Commands.batch(9, Commands.put("a", "1"), Commands.add("n", 7))),
          Commands.from(3, 7, 2, TxnSteps.txn(Commands.add("n", 7), TxnSteps.read("a"))),
          TxnSteps.prepare(ATTEMPT, Commands.putFor("a", "1", 5), TxnSteps.read("n")),
          TxnSteps.commit(8, ATTEMPT, PREPARED, TxnSteps.check("t", Commands.IF_ABSENT)),
          TxnSteps.commit(
              9,
              ATTEMPT,
              CommandResult.newBuilder()
                  .setStatus(Status.STATUS_OUT_OF_BOUNDS)
                  .setFailedOp(1)
                  .build()),
          TxnSteps.resolve(ATTEMPT, PREPARED),
          TxnSteps.drop(ATTEMPT, "n"),
          TxnSteps.forget(ATTEMPT),
          TxnSteps.abort(TxnSteps.attempt(4, "t")),
          TxnSteps.txn(TypedSteps.create("a", "r", TypedSteps.content(1, "part"))),
          TxnSteps.prepare(
              ATTEMPT,
              Keep.KEEP_OUTCOME,
              TxnSteps.part(
                  TypedSteps.change(
                      "a",
                      "r",
                      TypedSteps.splice(1, TypedSteps.at(1, 2, "x")),
                      TypedSteps.remove(2)),
                  TypedSteps.readParts("a", 1, 2))),
          TypedSteps.with(TypedSteps.create("n", "r"), put -> put.setExpiresAtMillis(7)),
          Commands.tick(),
          Commands.assign(2, new SlotRange(0, 16_384)));
  private static final List<Query> QUERIES =
      List.of(
          Commands.get("a"),
          TxnSteps.snapshot(TxnSteps.read("a"), TxnSteps.check("b", Commands.IF_ABSENT)),
          Query.newBuilder().setUnfinished(ListUnfinished.newBuilder().setLimit(5)).build(),
          TypedSteps.loose(TypedSteps.readParts("a", 1, 2)),
          Commands.list("a", 10),
          Commands.list(KeyInterval.ofPrefix(Commands.utf8("a")), 3, 9, 7));

  private KvReplica one = KvReplica.owningAll();
  private KvReplica other = KvReplica.owningAll();

  @Test
  void fuzzedCommandBytesGiveTheSameResultOnEveryReplica() {
    Fuzzer commands = Fuzzer.of("kv commands");
    COMMANDS.forEach(command -> commands.example(command.toByteArray()));
    commands.run(this::apply);
  }

  @Test
  void fuzzedTextFormatCommandsGiveTheSameResultOnEveryReplica() {
    texts("kv commands as text", COMMANDS).run(input -> apply(parsed(input, Command.newBuilder())));
  }

  @Test
  void queriesChangeNothing() {
    Fuzzer queries = Fuzzer.of("kv queries");
    QUERIES.forEach(query -> queries.example(query.toByteArray()));
    one.apply(Commands.put("a", "1"));
    queries.run(this::query);
  }

  @Test
  void fuzzedTextFormatQueriesChangeNothing() {
    one.apply(Commands.put("a", "1"));
    texts("kv queries as text", QUERIES).run(input -> query(parsed(input, Query.newBuilder())));
  }

  private void apply(byte[] command) {
    if (one.machine.applied().index() >= 500) {
      one.close(); // few keys, so that checks are fast
      other.close();
      one = KvReplica.owningAll();
      other = KvReplica.owningAll();
    }
    // Otherwise the command's entry would sweep what an earlier command has left.
    TypedSteps.sweep(one);
    TypedSteps.sweep(other);
    long before = one.machine.stateHash();
    CommandResult result = one.applyBytes(command).getFirst();
    assertThat(other.applyBytes(command).getFirst()).isEqualTo(result);
    assertThat(other.machine.stateHash()).isEqualTo(one.machine.stateHash());
    // Any failed transaction operation and any type error is stored in the retry session, which
    // changes the hash.
    if (result.getStatus() == Status.STATUS_INVALID
        && !result.hasFailedOp()
        && result.getTypeValue() == 0) {
      assertThat(one.machine.stateHash()).isEqualTo(before);
    }
  }

  private void query(byte[] query) throws IOException {
    long before = one.machine.stateHash();
    // Results are of several message types, which have only their status in common.
    UnknownFieldSet result = UnknownFieldSet.parseFrom(one.machine.query(query, one.groupMillis));
    assertThat(result.hasField(QueryResult.STATUS_FIELD_NUMBER)).isTrue();
    assertThat(one.machine.stateHash()).isEqualTo(before);
  }
}
