package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.TimeAhead;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.raft.fsm.QueryTime;
import java.util.List;

/**
 * Translates between a group's time and the wall clock. They differ after the nodes' clocks have
 * jumped ahead and were corrected, because the group's time never goes back.
 */
final class WallClockTimes {
  private WallClockTimes() {}

  /** Adds the difference to the operations that take or give a time of the wall clock. */
  static ByteString withTimeAhead(ByteString bytes, long aheadMillis) {
    Command command = Messages.parse(Command.parser(), bytes.toByteArray());
    if (command == null) {
      return bytes;
    }
    Command.Builder builder = command.toBuilder();
    boolean changed = false;
    for (Command.Builder op : operations(builder)) {
      if (op.getPut().getUnixTime() || op.getRead().getAnyType()) {
        op.setAheadMillis(aheadMillis);
        changed = true;
      }
    }
    return changed ? builder.build().toByteString() : bytes;
  }

  private static List<Command.Builder> operations(Command.Builder command) {
    return switch (command.getOpCase()) {
      case BATCH -> command.getBatchBuilder().getCommandsBuilderList();
      case PREPARE -> command.getPrepareBuilder().getPartBuilder().getOpsBuilderList();
      case COMMIT -> command.getCommitBuilder().getPartBuilder().getOpsBuilderList();
      case LARGE_STEP -> command.getLargeStepBuilder().getOpsBuilderList();
      default -> List.of(command);
    };
  }

  /** Gives the result of a Get or List the present time, and puts its times on the wall clock. */
  static QueryResult translate(QueryResult result, QueryTime time) {
    if (time.aheadMillis() == 0 && result.getClockMillis() == time.nowMillis()) {
      return result;
    }
    // The time that comes with a present key is before its expiry.
    long nowMillis =
        result.getExpiresAtMillis() > result.getClockMillis()
            ? Math.min(time.nowMillis(), result.getExpiresAtMillis() - 1)
            : time.nowMillis();
    QueryResult.Builder builder =
        result.toBuilder()
            .setClockMillis(translate(nowMillis, time))
            .setExpiresAtMillis(translate(result.getExpiresAtMillis(), time));
    if (time.aheadMillis() != 0) {
      for (KeyInfo.Builder key : builder.getKeysBuilderList()) {
        key.setExpiresAtMillis(translate(key.getExpiresAtMillis(), time));
      }
    }
    return builder.build();
  }

  /** Puts the expiry times of a page of events on the wall clock. */
  static dev.flotilla.proto.mvcc.v1.QueryResult.Builder translate(
      dev.flotilla.proto.mvcc.v1.QueryResult.Builder result, QueryTime time) {
    if (time.aheadMillis() != 0 && result.hasEvents()) {
      for (var event : result.getEventsBuilder().getEventsBuilderList()) {
        event.setExpiresAtMillis(translate(event.getExpiresAtMillis(), time));
      }
    }
    return result;
  }

  private static long translate(long groupMillis, QueryTime time) {
    return TimeAhead.toWallClock(groupMillis, time.aheadMillis());
  }
}
