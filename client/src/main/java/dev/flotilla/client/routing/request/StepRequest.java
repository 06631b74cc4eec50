package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.QueryOperation;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Turn;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A single request of a two-phase commit or snapshot read, such as a Prepare. The response is a
 * {@link StepAnswer} or {@link KvAnswer.Failed}. A step that meets a lock or a slot migration is
 * not retried automatically, but left to the transaction's coordinator. Waiting for a lock while
 * the transaction holds others could deadlock, and after a migration, the step may have to be split
 * between groups.
 *
 * @param slot the slot by which the step is routed, which is any of its slots
 * @param largeAnswer whether the response may exceed {@link KvRequest#SMALL_RESPONSE_BYTES}
 */
public record StepRequest(
    Op op, int slot, ByteString body, boolean largeAnswer, @Nullable BackgroundKind background)
    implements GroupRequest<GroupAnswer> {

  /** The command must already have its client id and sequence number, if it needs them. */
  public static StepRequest of(Command.Builder command, int slot, boolean largeAnswer) {
    Command built = command.build();
    return new StepRequest(
        Op.of(CommandOperation.of(built)), slot, built.toByteString(), largeAnswer, null);
  }

  public static StepRequest of(Snapshot.Builder snapshot, int slot, boolean largeAnswer) {
    return of(Query.newBuilder().setSnapshot(snapshot).build(), slot, largeAnswer);
  }

  /** The query's result must be in {@code evaluated}. */
  public static StepRequest of(Query query, int slot, boolean largeAnswer) {
    return new StepRequest(
        Op.of(QueryOperation.of(query)), slot, query.toByteString(), largeAnswer, null);
  }

  /** The result's {@code number} is the count of the tickets ahead. */
  public static StepRequest of(Turn turn, int slot) {
    ByteString rollCall = ReadJournal.newBuilder().setTurn(turn).build().toByteString();
    return new StepRequest(Op.TURN, slot, rollCall, /* largeAnswer= */ false, null);
  }

  public boolean isTurn() {
    return op.equals(Op.TURN);
  }

  public StepRequest withBackground(@Nullable BackgroundKind kind) {
    return new StepRequest(op, slot, body, largeAnswer, kind);
  }

  @Override
  public int group(SlotTable slots) {
    return slots.groupOf(slot);
  }

  @Override
  public boolean needsSequenceNumber() {
    return false;
  }

  @Override
  public int bytes() {
    return body.size();
  }

  @Override
  public KvRequest.Consistency consistency() {
    return KvRequest.Consistency.LINEARIZABLE;
  }

  @Override
  public ReadConsistency wireConsistency() {
    return isTurn()
        ? ReadConsistency.READ_CONSISTENCY_ROLL_CALL
        : ReadConsistency.READ_CONSISTENCY_LINEARIZABLE;
  }

  @Override
  public ByteString encode(@Nullable CallerIdentity identity) {
    return body;
  }

  @Override
  public GroupAnswer decode(int group, Reply reply) throws IOException {
    if (isWrite() || isTurn()) {
      CommandResult result =
          isWrite()
              ? CommandResult.parseFrom(reply.getResult())
              : CommandResult.newBuilder()
                  .setStatus(Status.STATUS_OK)
                  .setNumber(JournalPage.parseFrom(reply.getResult()).getTicketsAhead())
                  .build();
      return new StepAnswer(group, reply.getTerm(), result, List.of(), /* inDoubt= */ false);
    }
    QueryResult read = QueryResult.parseFrom(reply.getResult());
    CommandResult result =
        read.getStatus() == Status.STATUS_OK && read.hasEvaluated()
            ? read.getEvaluated()
            : statusOf(read);
    return new StepAnswer(
        group, reply.getTerm(), result, read.getStampsList(), /* inDoubt= */ false);
  }

  private static CommandResult statusOf(QueryResult read) {
    CommandResult.Builder result =
        CommandResult.newBuilder()
            .setStatusValue(read.getStatusValue())
            .setMessage(read.getMessage());
    return (read.hasLocked() ? result.setLocked(read.getLocked()) : result).build();
  }

  @Override
  public GroupAnswer markInDoubt(GroupAnswer answer) {
    return answer instanceof StepAnswer step
        ? new StepAnswer(
            step.group(), step.term(), step.result(), step.stamps(), /* inDoubt= */ true)
        : answer;
  }

  @Override
  public GroupAnswer failed(KvAnswer.Failed failure) {
    return failure;
  }
}
