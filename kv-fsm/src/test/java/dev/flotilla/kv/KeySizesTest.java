package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.FolderSum;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class KeySizesTest {
  private static final int SLOT = MoveSteps.SLOT;

  @AutoClose private final KvReplica replica = KvReplica.owningAll();

  private void put(String key, int valueBytes, long ttlMillis) {
    Put.Builder put = Put.newBuilder().setKey(ByteString.copyFromUtf8(key)).setTtlMillis(ttlMillis);
    replica.apply(
        Command.newBuilder()
            .setPut(put.setValue(ByteString.copyFrom(new byte[valueBytes])))
            .build());
  }

  private static SizeStep.Builder step() {
    return SizeStep.newBuilder().addSlots(SLOT).setDepth(1).setLargest(1);
  }

  private QueryResult ask(SizeStep.Builder step) {
    return replica.query(Query.newBuilder().setSizes(step).build());
  }

  @Test
  void anExpiredKeyThatIsStillStoredDoesNotCount() {
    put("{t}:short", 100, 10);
    put("{t}:long", 2, 60_000);
    replica.groupMillis = replica.nowMillis + 11;

    SizeSums sums = ask(step()).getSizes();

    assertThat(sums.getFoldersList())
        .containsExactly(
            FolderSum.newBuilder()
                .setName(ByteString.copyFromUtf8("{t}:"))
                .setKeys(1)
                .setBytes(10)
                .setKeysWithTtl(1)
                .build());
    assertThat(sums.getLargest(0).getKey().toStringUtf8()).isEqualTo("{t}:long");
  }

  @Test
  void aStepEndsAfterAFewLargeValuesAndTheNextGoesOn() {
    for (int i = 0; i < 6; i++) {
      put("{t}" + i, 1 << 18, 0);
    }

    SizeSums first = ask(step().addSlots(SLOT + 1)).getSizes();
    SizeSums second = ask(step().addSlots(SLOT + 1).setResumeKey(first.getResumeKey())).getSizes();

    assertThat(first.getSlotsDone()).isZero();
    assertThat(first.getFolders(0).getKeys()).isEqualTo(4);
    assertThat(second.getSlotsDone()).isEqualTo(2);
    assertThat(second.getFolders(0).getKeys()).isEqualTo(2);
  }

  @Test
  void aSlotOfAnotherGroupEndsTheStep() {
    put("{t}", 1, 0);
    try (KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT)) {
      new MoveSteps(replica, target, 2).run();
    }

    assertThat(ask(step()).getStatus()).isEqualTo(Status.STATUS_WRONG_SHARD);
    assertThat(ask(step().setSlots(0, 1).addSlots(SLOT).addSlots(2)).getSizes().getSlotsDone())
        .isOne();
  }

  @Test
  void aMalformedStepIsRefused() {
    assertThat(
            List.of(
                step().clearSlots(),
                step().addSlots(16_384),
                step().addSlots(-1),
                step().setLargest(101),
                step().setPrefixBytes(-1)))
        .allSatisfy(step -> assertThat(ask(step).getStatus()).isEqualTo(Status.STATUS_INVALID));
  }
}
