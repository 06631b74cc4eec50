package dev.flotilla.balancer.api;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.admission.AdmissionQueue;
import dev.flotilla.admission.Demand;
import dev.flotilla.admission.Ticket;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Which requests of a {@link Permit} wait in the {@link AdmissionQueue}, whose clock is frozen. */
final class PermitQueueingTest {
  private static final int LARGE_BYTES = 1 << 20;
  private static final KvRequest.Read GET =
      KvRequest.Read.ofValue(
          "key".getBytes(US_ASCII), AdmissionControl.SMALL_BYTES, KvRequest.Consistency.LEASE);

  private final FakeKv kv = new FakeKv(1);
  private final AdmissionQueue queue = new AdmissionQueue(() -> 0, (_, _) -> {}, () -> 0);
  private final AdmissionControl gate = TestGates.open(kv, queue);
  private final Permit permit = gate.tryAdmit(gate.connect("app"));

  @Test
  void requestsWaitOnceManyHaveFailedAtADeadGroup() {
    kv.loseLeader(1);
    for (int i = 0; i < 100; i++) {
      assertThat(permit.read(GET, CallOptions.DEFAULT)).isDone();
    }

    assertThat(permit.read(GET, CallOptions.DEFAULT)).isNotDone();
  }

  @Test
  void otherErrorsKeepNoRequestWaiting() {
    kv.failWith(KvAnswer.FailureCode.QUOTA_EXCEEDED, KvAnswer.OutcomeCode.NOT_APPLIED);
    for (int i = 0; i < 200; i++) {
      assertThat(permit.read(GET, CallOptions.DEFAULT)).isDone();
    }
  }

  @Test
  void aLargeValueOfABatchTakesTurnsWithBulkWork() {
    Ticket bulk = queue.tryStart(Demand.ofKey(1, /* writes= */ true, LARGE_BYTES));
    var sizeOnly = new KvAnswer.Found(1, 1, 1, ByteString.EMPTY, LARGE_BYTES, 0, 0);

    CompletableFuture<KvAnswer> value = permit.readLarge(GET, sizeOnly, CallOptions.DEFAULT);
    assertThat(kv.seen).isEmpty();

    queue.finish(bulk, /* isAnswered= */ true);
    assertThat(value).isDone();
    assertThat(kv.seen).hasSize(1);
  }
}
