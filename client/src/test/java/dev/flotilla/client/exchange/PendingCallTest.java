package dev.flotilla.client.exchange;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.proto.exchange.v1.Call;
import org.junit.jupiter.api.Test;

final class PendingCallTest {
  private static final KvAnswer DENIED =
      new KvAnswer.OpFailed(
          0, 0, 3, new KvAnswer.Failed(0, 0, FailureCode.FORBIDDEN, OutcomeCode.NOT_APPLIED, "no"));

  private final PendingCall call = new PendingCall(Call.getDefaultInstance(), true, null, 0);

  private KvAnswer afterDenial() {
    call.attemptFailed(FailureCode.FORBIDDEN, AnswerFormat.encodeKv(DENIED).build());
    call.giveUp();
    return AnswerFormat.decodeKv(call.answer.join(), true);
  }

  @Test
  void aRefusalKeepsItsOperation() {
    assertThat(afterDenial()).isEqualTo(DENIED);
  }

  @Test
  void aRefusedRetryAfterAnInDoubtAttemptStaysUnknown() {
    call.attemptFailed(FailureCode.TIMEOUT, true, "lost");

    assertThat(afterDenial().outcome()).isEqualTo(OutcomeCode.UNKNOWN);
  }
}
