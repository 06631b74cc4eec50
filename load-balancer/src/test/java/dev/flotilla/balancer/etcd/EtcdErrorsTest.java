package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import org.junit.jupiter.api.Test;

final class EtcdErrorsTest {
  @Test
  void onlyAFullDiskIsReportedAsExceededSpace() {
    assertThat(unavailable("the leader's disk is full"))
        .hasMessage("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
    assertThat(unavailable("the group was removed"))
        .hasMessage("UNAVAILABLE: etcdserver: no leader");
  }

  private static Throwable unavailable(String reason) {
    return EtcdErrors.ofCommand(KvAnswer.Failed.notApplied(1, 0, FailureCode.UNAVAILABLE, reason));
  }
}
