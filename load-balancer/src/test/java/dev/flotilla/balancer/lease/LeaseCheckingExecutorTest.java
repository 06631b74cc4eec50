package dev.flotilla.balancer.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.proto.mvcc.v1.Command;
import org.junit.jupiter.api.Test;

final class LeaseCheckingExecutorTest {
  @Test
  void aCommandWithTooManyLeasesIsTooLarge() {
    Command.Builder command = Command.newBuilder();
    for (int lease = 1; lease <= 257; lease++) {
      command.getTxnBuilder().addSuccessBuilder().getRequestPutBuilder().setLease(lease);
    }
    MvccService service =
        (_, _) -> {
          throw new AssertionError("no request is expected");
        };
    LeaseCheckingExecutor executor =
        new LeaseCheckingExecutor(service, 1, () -> CallOptions.DEFAULT);

    try (Permit permit = TestGates.permit(new TestAccess())) {
      KvAnswer.Failed failed = (KvAnswer.Failed) executor.execute(command.build(), permit).join();
      assertThat(failed.code()).isEqualTo(FailureCode.TOO_LARGE);
    }
  }
}
