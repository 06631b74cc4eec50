package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class EtcdErrorsTest {
  @Test
  void onlyAFullDiskIsReportedAsExceededSpace() {
    assertThat(unavailable(new KvAnswer.Cause.DiskFull()))
        .hasMessage("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
    assertThat(unavailable(null)).hasMessage("UNAVAILABLE: etcdserver: no leader");
  }

  private static Throwable unavailable(KvAnswer.@Nullable Cause cause) {
    return EtcdErrors.ofCommand(
        new KvAnswer.Failed(
            1,
            0,
            FailureCode.UNAVAILABLE,
            KvAnswer.OutcomeCode.NOT_APPLIED,
            "a disk is full, or not",
            cause));
  }
}
