package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.flotilla.common.operation.QuotaRules;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.FindVictims;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaQuery;
import dev.flotilla.proto.kv.v1.Tick;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the requests that are {@linkplain BackgroundKind background work}. It sees every
 * request, so it skips over the fields instead of parsing them.
 */
final class BackgroundSteps {
  private BackgroundSteps() {}

  static @Nullable BackgroundKind kindOf(ByteString request, boolean isCommand) {
    CodedInputStream in = request.newCodedInput();
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        int field = WireFormat.getTagFieldNumber(tag);
        // A MoveQuery has this flag under the same number.
        if (field == MoveCommand.BACKGROUND_FIELD_NUMBER) {
          return BackgroundKind.MOVE;
        } else if (!isCommand && field == Query.SIZES_FIELD_NUMBER) {
          return BackgroundKind.SIZE_SCAN;
        } else if (!isCommand && field == Query.DUE_KEYS_FIELD_NUMBER) {
          return BackgroundKind.FIELD_EXPIRY;
        } else if (!isCommand && field == QuotaQuery.FIND_FIELD_NUMBER) {
          int keys = FindVictims.parseFrom(in.readBytes()).getMaxKeys();
          return keys <= QuotaRules.PACED_EVICTION_KEYS ? BackgroundKind.EVICTION : null;
        } else if (isCommand && field == QuotaCommand.COUNT_FIELD_NUMBER) {
          return BackgroundKind.CLEANUP;
        } else if (isCommand && field == Command.TICK_FIELD_NUMBER) {
          // Only a backlog has this index. The first tick of an expiry is punctual.
          return Tick.parseFrom(in.readBytes()).getAfterIndex() == 0
              ? null
              : BackgroundKind.CLEANUP;
        } else if (isCommand && field == Command.LARGE_STEP_FIELD_NUMBER) {
          return kindOfLargeStep(in);
        }
        in.skipField(tag);
      }
    } catch (IOException _) {
      // The request gets its error when it is executed.
    }
    return null;
  }

  /** The steps that keep a transaction's lease must not wait. */
  private static @Nullable BackgroundKind kindOfLargeStep(CodedInputStream in) throws IOException {
    in.readRawVarint32(); // the step's length
    if (WireFormat.getTagFieldNumber(in.readTag()) != LargeStep.KIND_FIELD_NUMBER) {
      return null;
    }
    return switch (in.readEnum()) {
      case LargeStep.Kind.KIND_LOCK_VALUE,
          LargeStep.Kind.KIND_STAGE_VALUE,
          LargeStep.Kind.KIND_PREPARE_VALUE ->
          BackgroundKind.LARGE_COMMAND;
      default -> null;
    };
  }
}
