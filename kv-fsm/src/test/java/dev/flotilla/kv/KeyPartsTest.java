package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.ALWAYS;
import static dev.flotilla.kv.Commands.batch;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.touch;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.kv.TypedSteps.at;
import static dev.flotilla.kv.TypedSteps.change;
import static dev.flotilla.kv.TypedSteps.content;
import static dev.flotilla.kv.TypedSteps.contents;
import static dev.flotilla.kv.TypedSteps.create;
import static dev.flotilla.kv.TypedSteps.loose;
import static dev.flotilla.kv.TypedSteps.partsOf;
import static dev.flotilla.kv.TypedSteps.readParts;
import static dev.flotilla.kv.TypedSteps.splice;
import static dev.flotilla.kv.TypedSteps.storedParts;
import static dev.flotilla.kv.TypedSteps.sweep;
import static dev.flotilla.kv.TypedSteps.with;
import static dev.flotilla.proto.kv.v1.Status.STATUS_CONDITION_FAILED;
import static dev.flotilla.proto.kv.v1.Status.STATUS_INVALID;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.Status.STATUS_SLOT_MOVING;
import static dev.flotilla.proto.kv.v1.Status.STATUS_VALUE_TOO_LARGE;
import static dev.flotilla.proto.kv.v1.ValueType.VALUE_TYPE_SET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.PartRecord;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the edits, limits and removal of parts (sub-records of a typed key, such as B+tree pages).
 */
final class KeyPartsTest {
  private static final String MIB = "x".repeat(1 << 20);

  private final KvReplica replica = KvReplica.owningAll();

  @Test
  void splicesCountFromThePartBeforeTheEdit() {
    replica.apply(txn(create("h", "", content(-1, "abcdef"))));

    replica.apply(txn(change("h", "", splice(-1, at(0, 1, "XYZ"), at(2, 2, ""), at(6, 0, "!")))));

    assertThat(partsOf(replica, "h", -1, 0)).containsExactly("XYZbef!", "-");
    assertThat(replica.machine.stats().keyBytes()).isEqualTo(1 + 7);
  }

  @Test
  void anEditThatDoesNotFitFailsTheWholeTransaction() {
    replica.apply(txn(create("h", "", content(1, "abc"))));
    List<PartEdit> edits =
        List.of(
            splice(2, at(0, 0, "absent")),
            splice(1, at(4, 0, "")),
            splice(1, at(2, 2, "")),
            splice(1, at(-1, 2, "")),
            splice(1, at(1, -1, "")),
            splice(1, at(0, 2, ""), at(1, 0, "")),
            splice(
                1, at(0, 0, "x".repeat(TxnLimits.maxPartBytes(TxnLimits.LEGACY_MAX_BYTES) - 2))));
    for (PartEdit edit : edits) {
      CommandResult result = replica.apply(txn(read("k"), change("h", "", content(3, "x"), edit)));

      assertThat(result.getStatus()).isEqualTo(STATUS_INVALID);
      assertThat(result.getFailedOp()).isOne();
      assertThat(partsOf(replica, "h", 1, 3)).containsExactly("abc", "-");
    }
    Command otherType = with(change("h", ""), put -> put.setType(VALUE_TYPE_SET));
    assertThat(replica.apply(txn(otherType)).getStatus()).isEqualTo(STATUS_CONDITION_FAILED);
  }

  /** Both keys have the same slot and the same creation revision. */
  @Test
  void keysOfOneTransactionHavePartsOfTheirOwn() {
    replica.apply(txn(create("{t}a", "", content(1, "a")), create("{t}b", "", content(1, "b"))));
    assertThat(partsOf(replica, "{t}a", 1)).containsExactly("a");

    replica.apply(txn(delete("{t}a"), create("{t}renamed", "", content(1, "a"))));
    sweep(replica);

    assertThat(partsOf(replica, "{t}b", 1)).containsExactly("b");
    assertThat(partsOf(replica, "{t}renamed", 1)).containsExactly("a");
    assertThat(storedParts(replica)).isEqualTo(2);
  }

  @Test
  void partsOfADeletedReplacedOrExpiredCollectionAreSweptLater() {
    Command again = create("h", "", content(700, "n"));
    List<Runnable> ends =
        List.of(
            () -> replica.apply(delete("h")),
            () -> replica.apply(put("h", "")),
            () -> replica.apply(batch(0, create("h", ""))),
            () -> replica.tickAfter(100),
            () -> replica.apply(txn(again)),
            () -> replica.apply(txn(delete("h"), with(again, put -> put.setKeepParts(true)))));
    for (Runnable end : ends) {
      replica.apply(txn(with(create("h", "", contents(600, "p")), put -> put.setTtlMillis(100))));

      end.run();

      assertThat(partsOf(replica, "h", 599)).doesNotContain("p");
      int live = partsOf(replica, "h", 700).contains("n") ? 1 : 0;
      assertThat(storedParts(replica)).isEqualTo(600 + live);
      assertThat(sweep(replica)).isEqualTo(3);
      assertThat(storedParts(replica)).isEqualTo(live);
      replica.apply(delete("h"));
      sweep(replica);
      assertThat(replica.machine.stats().keyBytes()).isZero();
      assertThat(replica.machine.wake()).isEmpty();
    }
  }

  @Test
  void oneEntrySweepsALimitedNumberOfPartsOfAllKeys() {
    replica.apply(txn(forKeys(10, key -> create(key, "", contents(100, "p")))));
    replica.apply(txn(forKeys(10, Commands::delete)));
    replica.apply(putFor("k", "v", 1));
    assertThat(storedParts(replica)).isEqualTo(1_000 - 256);

    replica.tickAfter(1);

    assertThat(storedParts(replica)).isEqualTo(1_000 - 512);
    assertThat(replica.machine.stats().keys()).isZero();
  }

  @Test
  void oneEntrySweepsALimitedSize() {
    replica.applyEntry(fill("h", 6));
    replica.apply(delete("h"));

    replica.tickAfter(0);

    assertThat(storedParts(replica)).isEqualTo(2);
  }

  @Test
  void theLockOfAKeyCoversItsPartsAndOutlastsItsExpiry() {
    replica.apply(txn(with(create("h", "", content(1, "old")), put -> put.setTtlMillis(50))));
    Attempt attempt = attempt(1, "anchor");
    Command edit = with(change("h", "", splice(1, at(3, 0, "er"))), put -> put.setKeepTtl(false));
    CommandResult prepared = replica.apply(prepare(attempt, edit));

    assertThat(replica.query(loose(readParts("h", 1))).getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    replica.tickAfter(60);
    sweep(replica);
    replica.applyEntry(resolve(attempt, prepared), resolve(attempt, prepared));

    assertThat(partsOf(replica, "h", 1)).containsExactly("older");
  }

  @Test
  void aTransactionRewritesALimitedSize() {
    int fitting = TxnLimits.MAX_REWRITTEN_BYTES / MIB.length();
    replica.applyEntry(put("k", MIB), txn(create("h", "", content(1, MIB))));
    Command[] touches = forKeys(1_000, _ -> touch("k", 5, ALWAYS, false));
    PartEdit[] splices = new PartEdit[fitting + 1];
    Arrays.fill(splices, splice(1, at(0, 1, "y")));

    List<CommandResult> results =
        replica.applyEntry(
            txn(touches), prepare(attempt(1, "a"), touches), txn(change("h", "", splices)));

    assertThat(results).map(CommandResult::getStatus).containsOnly(STATUS_INVALID);
    assertThat(results).map(CommandResult::getFailedOp).containsExactly(fitting, fitting, 0);
    assertThat(replica.get("k").getExpiresAtMillis()).isZero();
    assertThat(replica.apply(txn(Arrays.copyOf(touches, fitting))).getStatus())
        .isEqualTo(STATUS_OK);
  }

  @Test
  void aFullAnswerFailsASnapshotAndShortensALooseRead() {
    replica.applyEntry(fill("h", 5));
    replica.apply(put("k", "v"));
    Command[] reads = {readParts("h", 0, 1, 2, 3, 4), readParts("k")};

    QueryResult answer = replica.query(loose(reads));

    assertThat(answer.getStampsList()).isEmpty();
    assertThat(answer.getEvaluated().getResults(0).getPartsCount()).isEqualTo(4);
    assertThat(answer.getEvaluated().getResults(1).getStatus()).isEqualTo(STATUS_VALUE_TOO_LARGE);
    assertThat(replica.query(TxnSteps.snapshot(reads)).getEvaluated().getStatus())
        .isEqualTo(STATUS_VALUE_TOO_LARGE);
    Query.Builder narrow = loose(reads).toBuilder();
    narrow.getSnapshotBuilder().getPartBuilder().setMaxValueBytes(1);
    assertThat(replica.query(narrow.build()).getEvaluated().getResults(0).getPartsCount()).isOne();
  }

  @Test
  void theAuditFindsAPartWithoutAKey() {
    byte[] key = KeyCodec.part(7, new DataRecord.PartsId(1, 0), 1);
    BulkWriter writer = new BulkWriter(replica.engine);
    writer.put(key, PartRecord.of(utf8("x")).bytes());
    writer.finish();

    assertThat(replica.machine.audit().indexesMatch()).isFalse();
  }

  private static Command[] fill(String key, int mebibytes) {
    return IntStream.range(0, mebibytes)
        .mapToObj(i -> txn(change(key, "root", content(i, MIB))))
        .toArray(Command[]::new);
  }

  private static Command[] forKeys(int count, Function<String, Command> op) {
    return IntStream.range(0, count).mapToObj(i -> op.apply("h" + i)).toArray(Command[]::new);
  }
}
