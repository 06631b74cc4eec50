package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Independent writes that are sent as one command, {@code Batch} in kv.proto. The response is
 * {@link Results}, or a failure that applies to all writes.
 *
 * @param sessionSlot the slot that stores the command's retry session, and so routes retries
 * @param bytes the size of the writes' keys and values
 */
public record BatchRequest(List<KvRequest.Write> writes, int sessionSlot, int bytes)
    implements GroupRequest<GroupAnswer> {

  /** The response to a batch, with one result for each write. */
  public record Results(int group, long term, List<CommandResult> results) implements GroupAnswer {}

  @Override
  public int group(SlotTable slots) {
    return slots.groupOf(sessionSlot);
  }

  @Override
  public Op op() {
    return Op.BATCH;
  }

  @Override
  public @Nullable BackgroundKind background() {
    return writes.getFirst().background();
  }

  @Override
  public boolean largeAnswer() {
    return false;
  }

  @Override
  public KvRequest.Consistency consistency() {
    return KvRequest.Consistency.LINEARIZABLE;
  }

  /** The batch fails instead of waiting, so that one migrating slot does not delay the others. */
  @Override
  public boolean waitsForMigration() {
    return false;
  }

  @Override
  public ByteString encode(@Nullable CallerIdentity identity) {
    Batch.Builder batch = Batch.newBuilder().setSessionSlot(sessionSlot);
    for (KvRequest.Write write : writes) {
      batch.addCommands(write.message());
    }
    return SlotRequest.encodeWithIdentity(Command.newBuilder().setBatch(batch), identity);
  }

  @Override
  public GroupAnswer decode(int group, Reply reply) throws IOException {
    CommandResult result = CommandResult.parseFrom(reply.getResult());
    if (result.getStatus() == Status.STATUS_OK && result.getResultsCount() == writes.size()) {
      return new Results(group, reply.getTerm(), result.getResultsList());
    }
    // A batch as a whole is refused with the same statuses as a single write.
    if (SlotRequest.decodeCommand(group, reply.getTerm(), result)
        instanceof KvAnswer.Failed failed) {
      return failed;
    }
    throw new IOException("the answer does not fit the batch");
  }

  @Override
  public GroupAnswer failed(KvAnswer.Failed failure) {
    return failure;
  }
}
