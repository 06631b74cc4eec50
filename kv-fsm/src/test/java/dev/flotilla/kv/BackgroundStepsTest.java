package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CountKeys;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.ListDueKeys;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.Tick;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BackgroundStepsTest {
  private static @Nullable BackgroundKind ofCommand(MessageLite.Builder command) {
    return BackgroundSteps.kindOf(command.build().toByteString(), /* isCommand= */ true);
  }

  private static @Nullable BackgroundKind ofQuery(MessageLite.Builder query) {
    return BackgroundSteps.kindOf(query.build().toByteString(), /* isCommand= */ false);
  }

  @Test
  void bulkWorkIsRecognized() {
    assertThat(ofCommand(MoveCommand.newBuilder().setBackground(true)))
        .isEqualTo(BackgroundKind.MOVE);
    assertThat(ofQuery(MoveQuery.newBuilder().setBackground(true))).isEqualTo(BackgroundKind.MOVE);
    assertThat(ofQuery(Query.newBuilder().setSizes(SizeStep.getDefaultInstance())))
        .isEqualTo(BackgroundKind.SIZE_SCAN);
    assertThat(ofQuery(Query.newBuilder().setDueKeys(ListDueKeys.getDefaultInstance())))
        .isEqualTo(BackgroundKind.FIELD_EXPIRY);
    assertThat(ofCommand(QuotaCommand.newBuilder().setCount(CountKeys.getDefaultInstance())))
        .isEqualTo(BackgroundKind.CLEANUP);
    assertThat(ofCommand(Command.newBuilder().setTick(Tick.newBuilder().setAfterIndex(7))))
        .isEqualTo(BackgroundKind.CLEANUP);
  }

  @Test
  void ordinaryAndMalformedRequestsAreNeverHeldBack() {
    assertThat(ofCommand(Commands.from(1, 1, Commands.put("k", "v")).toBuilder())).isNull();
    assertThat(ofCommand(Command.newBuilder().setTick(Tick.getDefaultInstance()))).isNull();
    assertThat(ofCommand(MoveCommand.newBuilder())).isNull();
    assertThat(BackgroundSteps.kindOf(ByteString.fromHex("0aff"), /* isCommand= */ true)).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "KIND_BEGIN,",
    "KIND_RENEW,",
    "KIND_LOCK,LARGE_COMMAND",
    "KIND_STAGE,LARGE_COMMAND",
    "KIND_PREPARE,LARGE_COMMAND"
  })
  void ofALargeCommandOnlyTheStepsThatKeepItsLeaseAreNotHeldBack(
      LargeStep.Kind step, @Nullable BackgroundKind expected) {
    assertThat(ofCommand(Command.newBuilder().setLargeStep(LargeStep.newBuilder().setKind(step))))
        .isEqualTo(expected);
  }
}
