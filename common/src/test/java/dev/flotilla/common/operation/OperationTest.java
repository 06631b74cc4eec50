package dev.flotilla.common.operation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Check;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Splice;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.proto.kv.v1.Touch;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OperationTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final Condition PRESENT = Condition.newBuilder().setPresent(true).build();
  private static final KeyRangeAccess WRITE =
      new KeyRangeAccess(KeyInterval.ofKey(KEY), false, true);
  private static final KeyRangeAccess READ_AND_WRITE =
      new KeyRangeAccess(KeyInterval.ofKey(KEY), true, true);

  private final Put.Builder put =
      Put.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8("value"));
  private final Delete.Builder delete = Delete.newBuilder().setKey(KEY);
  private final Touch.Builder touch = Touch.newBuilder().setKey(KEY);
  private final Add.Builder add = Add.newBuilder().setKey(KEY);

  @Test
  void aPlainWriteDoesNotReadItsKey() {
    assertThat(
            List.of(command().setPut(put), command().setDelete(delete), command().setTouch(touch)))
        .allSatisfy(write -> assertThat(uses(write)).containsExactly(WRITE));
  }

  @Test
  void aConditionOrASumRevealsTheKeysState() {
    assertThat(
            List.of(
                command().setPut(put.setCondition(PRESENT)),
                command().setDelete(delete.setCondition(PRESENT)),
                command().setTouch(touch.setCondition(PRESENT)),
                command().setAdd(add)))
        .allSatisfy(write -> assertThat(uses(write)).containsExactly(READ_AND_WRITE))
        .allMatch(OperationTest::fitsBatch);
  }

  @Test
  void aWriteThatReturnsTheValueAlsoReadsAndCannotBeBatched() {
    assertThat(
            List.of(
                command().setDelete(delete.setReturnValue(true)),
                command().setTouch(touch.setReturnValue(true))))
        .allSatisfy(write -> assertThat(uses(write)).containsExactly(READ_AND_WRITE))
        .noneMatch(OperationTest::fitsBatch);
  }

  @Test
  void aConditionOnAMarkNeedsTheLevelOfMarksInEveryWrite() {
    Condition marked = Condition.newBuilder().setAbsentSince(1).build();
    assertThat(
            List.of(
                command().setPut(put.setCondition(marked)).build(),
                command().setDelete(delete.setCondition(marked)).build(),
                command().setTouch(touch.setCondition(marked)).build(),
                command().setAdd(add.setCondition(marked)).build()))
        .allMatch(write -> CommandOperation.of(write).level(write) == Levels.V0_8);
  }

  @Test
  void aBatchHasTheKeysAndBytesOfItsWrites() {
    Command.Builder batch =
        command()
            .setBatch(
                Batch.newBuilder()
                    .addCommands(command().setPut(put))
                    .addCommands(command().setAdd(add)));

    assertThat(uses(batch)).containsExactly(WRITE, READ_AND_WRITE);
    assertThat(CommandOperation.BATCH.budgetBytes(batch.build())).isEqualTo(3 + 5 + 3);
    assertThat(List.of(batch, command().setTick(Tick.getDefaultInstance()), command()))
        .noneMatch(OperationTest::fitsBatch);
  }

  @Test
  void ofSingleWritesOnlyAPutTakesBytesFromABudget() {
    assertThat(CommandOperation.PUT.budgetBytes(command().setPut(put).build())).isEqualTo(3 + 5);
    assertThat(CommandOperation.ADD.budgetBytes(command().setAdd(add).build())).isZero();
  }

  @Test
  void aCheckOnlyReadsAndExistsOnlyInATransaction() {
    Command.Builder check = command().setCheck(Check.newBuilder().setKey(KEY));
    Part.Builder part = Part.newBuilder().addOps(check).addOps(command().setPut(put));

    assertThat(uses(command().setCommit(Commit.newBuilder().setPart(part))))
        .containsExactly(new KeyRangeAccess(KeyInterval.ofKey(KEY), true, false), WRITE);
    assertThat(fitsBatch(check)).isFalse();
  }

  @Test
  void theSizeOfAnOperationCoversTheEncodingOfItsParts() {
    Splice.Builder splice =
        Splice.newBuilder().setOffset(4 << 20).setRemove(4 << 20).setInsert(KEY);
    Command.Builder edits = command();
    Command.Builder reads = command();
    for (int i = 0; i < 100; i++) {
      edits.getPutBuilder().addEditsBuilder().setNumber(-1).addSplices(splice).addSplices(splice);
      edits
          .getPutBuilder()
          .addEditsBuilder()
          .setNumber(-1)
          .setContent(ByteString.copyFrom(new byte[200]));
      reads.getReadBuilder().addParts(-1);
    }

    assertThat(List.of(edits.build(), reads.build()))
        .allMatch(op -> CommandOperation.of(op).bytes(op) >= op.getSerializedSize());
  }

  @Test
  void queriesReadTheirKeys() {
    Query get = Query.newBuilder().setGet(Get.newBuilder().setKey(KEY)).build();
    Query.Builder list = Query.newBuilder();

    assertThat(keysRead(get)).isEqualTo(KeyInterval.ofKey(KEY));
    list.getListBuilder().setFrom(KEY);
    assertThat(keysRead(list.build())).isEqualTo(new KeyInterval(KEY, null));
    list.getListBuilder().clearFrom().setTo(KEY);
    assertThat(keysRead(list.build())).isEqualTo(new KeyInterval(ByteString.EMPTY, KEY));
    assertThat(keysRead(Query.getDefaultInstance())).isEqualTo(KeyInterval.ALL);
  }

  private static Command.Builder command() {
    return Command.newBuilder();
  }

  private static List<KeyRangeAccess> uses(Command.Builder command) {
    return CommandOperation.of(command.build()).keyAccesses(command.build());
  }

  private static boolean fitsBatch(Command.Builder command) {
    return CommandOperation.of(command.build()).isAllowedInBatch(command.build());
  }

  private static KeyInterval keysRead(Query query) {
    List<KeyRangeAccess> uses = QueryOperation.of(query).keyAccesses(query);
    assertThat(uses).singleElement().matches(use -> use.reads() && !use.writes());
    return uses.getFirst().keys();
  }
}
