package dev.flotilla.client.routing.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ValueReaderTest {
  private static final long SECOND = 1_000_000_000L;
  private static final KvRequest.Read GET =
      KvRequest.Read.ofValue(new byte[] {'k'}, 10, Consistency.LEASE);

  private long nowNanos;

  /** The size of the stored value at each read. The last size applies to all further reads. */
  private List<Integer> sizes = List.of(5);

  private final List<Integer> limits = new ArrayList<>();
  private final List<Integer> reserved = new ArrayList<>();
  private CompletableFuture<Boolean> room = CompletableFuture.completedFuture(true);
  private final ValueReader reader =
      new ValueReader(new OneGroupService(this::read), () -> nowNanos);

  /** A read takes a second. */
  private KvAnswer read(KvRequest request, CallOptions options) {
    KvRequest.Read get = (KvRequest.Read) request;
    assertThat(get.consistency()).isEqualTo(Consistency.LEASE);
    assertThat(options.timeoutNanos()).isEqualTo(5 * SECOND - nowNanos);
    int size = sizes.get(Math.min(limits.size(), sizes.size() - 1));
    limits.add(get.maxValueBytes());
    nowNanos += SECOND;
    ByteString value =
        size > get.maxValueBytes() ? ByteString.EMPTY : ByteString.copyFrom(new byte[size]);
    return new KvAnswer.Found(1, 1, 1, value, size, 0, 0);
  }

  private CompletableFuture<KvAnswer> read() {
    return reader.read(
        GET,
        new CallOptions(5 * SECOND, null),
        (bytes, timeoutNanos) -> {
          reserved.add(bytes);
          assertThat(timeoutNanos).isEqualTo(Math.max(1, 5 * SECOND - nowNanos));
          return room;
        });
  }

  @Test
  void aSmallValueNeedsOneReadAndNoMemoryReservation() {
    assertThat(((KvAnswer.Found) read().join()).value().size()).isEqualTo(5);
    assertThat(limits).containsExactly(10);
    assertThat(reserved).isEmpty();
  }

  @Test
  void aLargeValueIsReadOnceThereIsRoomForItsSize() {
    sizes = List.of(100);
    room = new CompletableFuture<>();
    CompletableFuture<KvAnswer> answer = read();
    assertThat(limits).containsExactly(10);
    room.complete(true);
    assertThat(((KvAnswer.Found) answer.join()).value().size()).isEqualTo(100);
    assertThat(limits).containsExactly(10, 100);
    assertThat(reserved).containsExactly(100);
  }

  @Test
  void theDefaultTimeoutExcludesTheWaitForMemory() {
    KvAnswer.Found sizeOnly = new KvAnswer.Found(1, 1, 1, ByteString.EMPTY, 100, 0, 0);
    KvAnswer whole = new KvAnswer.Found(1, 1, 1, ByteString.copyFrom(new byte[100]), 100, 0, 0);
    ValueReader.MemoryQuota slow =
        (_, timeoutNanos) -> {
          nowNanos += 50 * SECOND;
          return CompletableFuture.completedFuture(timeoutNanos > 50 * SECOND);
        };
    ValueReader patient = new ValueReader(new OneGroupService((_, _) -> whole), () -> nowNanos);

    assertThat(patient.readLarge(GET, sizeOnly, CallOptions.DEFAULT, slow))
        .isCompletedWithValue(whole);
  }

  @Test
  void aValueThatGrewMeanwhileGetsTheMissingRoom() {
    sizes = List.of(100, 130, 120);
    assertThat(((KvAnswer.Found) read().join()).value().size()).isEqualTo(120);
    assertThat(limits).containsExactly(10, 100, 130);
    assertThat(reserved).containsExactly(100, 30);
  }

  @Test
  void aReadFailsAsOverloadedIfMemoryCannotBeReserved() {
    sizes = List.of(100);
    room = CompletableFuture.completedFuture(false);
    assertFailed(FailureCode.OVERLOADED);
    assertThat(limits).containsExactly(10);
  }

  @Test
  void aValueThatGrowsWithEveryReadEndsWithTheDeadline() {
    sizes = List.of(100, 200, 300, 400, 500, 600);
    assertFailed(FailureCode.TIMEOUT);
    assertThat(limits).hasSize(5);
  }

  private void assertFailed(FailureCode code) {
    assertThat(read().join())
        .isInstanceOfSatisfying(
            KvAnswer.Failed.class,
            failed -> {
              assertThat(failed.code()).isEqualTo(code);
              assertThat(failed.outcome()).isEqualTo(OutcomeCode.NOT_APPLIED);
            });
  }
}
