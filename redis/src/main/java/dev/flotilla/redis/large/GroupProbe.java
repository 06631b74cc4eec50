package dev.flotilla.redis.large;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.redis.runtime.EngineEnvironment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Checks that groups answer, with the timeout and the errors of a {@link LargeAttempt}. */
public final class GroupProbe extends StepDelivery<ByteString> {
  private GroupProbe(KvService router, EngineEnvironment environment) {
    super(router, environment, /* maxRecordsPerStep= */ 1);
  }

  /** Completes once each key's group has answered, or fails with {@link AttemptFailure}. */
  public static CompletableFuture<?> run(
      KvService router, EngineEnvironment environment, List<ByteString> keys) {
    return new GroupProbe(router, environment).send(keys);
  }

  @Override
  int slotOf(ByteString key) {
    return Slots.of(key);
  }

  @Override
  StepRequest step(List<ByteString> keys, int slot) {
    Read.Builder read = Read.newBuilder().setKey(keys.getFirst()).setAnyType(true);
    Part.Builder part = Part.newBuilder().addOps(Command.newBuilder().setRead(read));
    return StepRequest.of(
        Snapshot.newBuilder().setPart(part).setStampsOnly(true), slot, /* largeAnswer= */ false);
  }

  /** A rejection, as for a locked key, also shows that the group answers. */
  @Override
  @Nullable Failed transientFailureOf(GroupAnswer answer) {
    return answer instanceof StepAnswer ? null : super.transientFailureOf(answer);
  }
}
