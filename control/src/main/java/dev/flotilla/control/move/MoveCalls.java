package dev.flotilla.control.move;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Survey;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/** Sends the commands and queries of a move to a group. Futures fail with a {@link MoveFailure}. */
final class MoveCalls {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final int SURVEY_RECORDS = 1_024;

  private final GroupCalls calls;
  private final IntFunction<String> names;

  MoveCalls(GroupCalls calls, IntFunction<String> names) {
    this.calls = calls;
    this.names = names;
  }

  CompletableFuture<MoveResult> command(
      int group, long moveId, MoveCommand.Builder step, boolean isBackground) {
    ByteString bytes = step.setMoveId(moveId).setBackground(isBackground).build().toByteString();
    return parseResult(
        group,
        calls.command(group, bytes, isBackground ? BackgroundKind.MOVE : null, TIMEOUT_NANOS));
  }

  CompletableFuture<MoveResult> query(
      int group, long moveId, MoveQuery.Builder query, boolean isBackground) {
    ByteString bytes = query.setMoveId(moveId).setBackground(isBackground).build().toByteString();
    return parseResult(
        group, calls.query(group, bytes, isBackground ? BackgroundKind.MOVE : null, TIMEOUT_NANOS));
  }

  /** Reads the sizes and the digest of slots in the move's source, starting at a cursor. */
  CompletableFuture<MoveResult> measureSlots(
      Move move, long moveId, List<Integer> slots, ByteString from) {
    Survey.Builder survey =
        Survey.newBuilder()
            .addAllSlots(slots)
            .setFrom(from)
            .setMaxRecords(SURVEY_RECORDS * stepScale());
    return query(
        move.getSource(),
        moveId,
        MoveQuery.newBuilder().setSurvey(survey),
        /* isBackground= */ true);
  }

  private CompletableFuture<MoveResult> parseResult(
      int group, CompletableFuture<ByteString> answer) {
    return answer.handle((bytes, failure) -> {
      if (failure != null) {
        throw new MoveFailure(
            name(group) + " does not answer: " + MoveFailure.of(failure).reason());
      }
      try {
        CodedInputStream in = bytes.newCodedInput();
        in.enableAliasing(true); // avoids copying the exported records
        return MoveResult.parseFrom(in);
      } catch (IOException e) {
        throw new MoveFailure("the answer of " + name(group) + " cannot be read");
      }
    });
  }

  /** Returns the result, or throws {@link MoveFailure} if the group rejected the step. */
  MoveResult requireOk(int group, MoveResult result) {
    if (result.getStatus() == MoveStatus.MOVE_STATUS_OK) {
      return result;
    }
    String reason = name(group) + " refused: " + result.getMessage();
    // OVERRUN means that the source gave up, because too many copied keys changed again.
    throw result.getStatus() == MoveStatus.MOVE_STATUS_OVERRUN
        ? MoveFailure.tooBusy(reason)
        : new MoveFailure(reason);
  }

  /** Returns the factor of a step's size. Between distant sites, its round trip costs the most. */
  int stepScale() {
    return wanRttNanos() == 0 ? 1 : 4;
  }

  long wanRttNanos() {
    return calls.wanRttNanos();
  }

  String name(int group) {
    return names.apply(group);
  }
}
