package dev.flotilla.balancer.exchange;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.CommandId;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests that a client's calls are forwarded to their group, subject to the limits of admission
 * control.
 */
final class ExchangeCallsTest {
  private final List<KvRequest> sent = new ArrayList<>();
  private final KvService groups =
      new NoGroups() {
        @Override
        public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
          sent.add(request);
          return CompletableFuture.completedFuture(new KvAnswer.Written(1, 2, 3, true, 4));
        }
      };
  private final AdmissionControl gate =
      TestGates.open(groups, TestGates.LIMITS, new SimpleMeterRegistry());

  private Answer answer(String text) throws TextFormat.ParseException {
    Call call =
        TextFormat.parse(text, Call.class).toBuilder()
            .setTimeoutMillis(1_000)
            .setId(CommandId.newBuilder().setClientIdLow(1).setSeq(1))
            .build();
    try (Permit permit = gate.tryAdmit(gate.connect("somebody"))) {
      return new ExchangeCalls(groups, null, null, null).execute(call, permit, 0).join().build();
    }
  }

  /** Clients of release 0.3.0 derive the result type from the {@code kind} field. */
  @Test
  void onlyAnAddIsAnsweredWithASum() throws Exception {
    String expected = "group: 1 term: 2 key { revision: 3 existed: true %s }";

    assertThat(answer("add { key: 'k' }"))
        .isEqualTo(
            TextFormat.parse(expected.formatted("kind: KIND_ADDED number: 4"), Answer.class));
    assertThat(answer("put { key: 'k' }"))
        .isEqualTo(TextFormat.parse(expected.formatted("kind: KIND_WRITTEN"), Answer.class));
  }

  @Test
  void keysAndValuesOfTheWrongSizeAreNotSent() throws Exception {
    String longKey = "k".repeat(TestGates.LIMITS.maxKeyBytes() + 1);
    String longValue = "v".repeat(TestGates.LIMITS.maxValueBytes() + 1);

    for (String write : List.of("put", "delete", "add", "touch")) {
      assertThat(answer(write + " {}").getFailure().getMessage()).isEqualTo("the key is empty");
      assertThat(answer(write + " { key: '" + longKey + "' }").getFailure().getMessage())
          .isEqualTo("the key has 4097 bytes, more than 4096");
    }
    assertThat(answer("put { key: 'k' value: '" + longValue + "' }").getFailure().getMessage())
        .isEqualTo("the value has 1048577 bytes, more than 1048576");
    assertThat(sent).isEmpty();
  }

  /** The key may have been written while the size limit was higher. */
  @Test
  void theGroupAnswersAGetOfALongKey() throws Exception {
    assertThat(answer("get: '" + "k".repeat(5_000) + "'").hasFailure()).isFalse();
    assertThat(sent).hasSize(1);
  }
}
