package dev.flotilla.transfer.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.TransferException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An export holds up the writers of its keys only once it has seen that all groups are ready. */
final class PinsTest {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("orders/");
  private static final KvAnswer TAKEN =
      new KvAnswer.Committed(
          0, 0, List.of(CommandResult.newBuilder().setNumber(1).setValue(allSlots()).build()));

  private final List<String> requests = new ArrayList<>();

  private static ByteString allSlots() {
    BitSet slots = new BitSet();
    slots.set(0, Slots.COUNT);
    return ByteString.copyFrom(slots.toByteArray());
  }

  private StoreConnection cluster(KvAnswer toPinning) {
    return request -> {
      if (request instanceof KvRequest.Pinning pinning) {
        ByteString prefix = pinning.pin().getPrefix();
        assertThat(prefix.startsWith(PREFIX)).as("within the user's permissions").isTrue();
        requests.add(pinning.pin().getKind() + (prefix.equals(PREFIX) ? " all" : " unused"));
        return CompletableFuture.completedFuture(toPinning);
      }
      requests.add("read");
      return CompletableFuture.completedFuture(new KvAnswer.Keys(1, 0, List.of(), null));
    };
  }

  @Test
  void theDryRunIsReadAndReleasedBeforeTheKeysAreLocked() {
    try (Pins pins = Pins.take(cluster(TAKEN), PREFIX, Duration.ZERO)) {
      assertThat(pins.groups()).containsExactly(1);
      assertThat(requests)
          .containsExactly("KIND_TAKE unused", "read", "KIND_RELEASE unused", "KIND_TAKE all");
    }
  }

  @Test
  void theKeysAreNotLockedWhileAGroupIsDown() {
    StoreConnection cluster =
        cluster(KvAnswer.Failed.notApplied(1, 0, FailureCode.UNAVAILABLE, "g1 is down"));

    assertThatThrownBy(() -> Pins.take(cluster, PREFIX, Duration.ZERO))
        .isInstanceOf(TransferException.class)
        .hasMessageContaining("g1 is down");
    assertThat(requests).containsExactly("KIND_TAKE unused");
  }

  @Test
  void aPrefixThatALockWouldCutIsLockedOnlyOnce() {
    ByteString prefix = PREFIX.concat(ByteString.copyFrom(new byte[KeyPatterns.MAX_BYTES]));

    try (Pins pins = Pins.take(cluster(TAKEN), prefix, Duration.ZERO)) {
      assertThat(pins.groups()).containsExactly(1);
      assertThat(requests).hasSize(1);
    }
  }

  @Test
  void anExportForRedisKnowsItsProgressFromTheSlots() {
    ByteString key = PREFIX.concat(ByteString.copyFromUtf8("{a}"));
    StoreConnection pinning = cluster(TAKEN);
    KvAnswer page = new KvAnswer.Keys(1, 0, List.of(new KvAnswer.Key(key, 1, 1, 0, key)), null);
    StoreConnection cluster =
        request ->
            request instanceof KvRequest.PinnedRead
                ? CompletableFuture.completedFuture(page)
                : pinning.send(request);

    try (StoreSource source =
        new StoreSource(
            cluster,
            PREFIX,
            StoreSource.Mode.FOR_REDIS,
            Duration.ZERO,
            () -> fail("the keys are counted"),
            new CopyReport("not exported", _ -> {}))) {
      assertThat(source.next()).isNotNull();
      assertThat(source.fractionRead()).isEqualTo((double) Slots.of(key) / Slots.COUNT);
    }
  }
}
