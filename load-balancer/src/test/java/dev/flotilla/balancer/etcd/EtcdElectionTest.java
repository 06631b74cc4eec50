package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.CampaignRequest;
import dev.flotilla.proto.etcd.v3.CampaignResponse;
import dev.flotilla.proto.etcd.v3.ElectionGrpc;
import dev.flotilla.proto.etcd.v3.LeaderKey;
import dev.flotilla.proto.etcd.v3.LeaderRequest;
import dev.flotilla.proto.etcd.v3.LeaderResponse;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.ProclaimRequest;
import dev.flotilla.proto.etcd.v3.ResignRequest;
import io.grpc.StatusRuntimeException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class EtcdElectionTest {
  private static final ByteString NAME = ByteString.copyFromUtf8("E");
  private static final LeaderRequest WHO = LeaderRequest.newBuilder().setName(NAME).build();

  private final TestEtcd etcd = new TestEtcd();
  private final ElectionGrpc.ElectionBlockingStub elections =
      ElectionGrpc.newBlockingStub(etcd.channel);

  @AfterEach
  void close() {
    etcd.close();
  }

  private CampaignRequest campaign(long lease, String value) {
    return CampaignRequest.newBuilder()
        .setName(NAME)
        .setLease(lease)
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  private void grant(long lease, long seconds) {
    LeaseGrpc.newBlockingStub(etcd.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds).build());
  }

  private void proclaim(LeaderKey leader, String value) {
    elections.proclaim(
        ProclaimRequest.newBuilder()
            .setLeader(leader)
            .setValue(ByteString.copyFromUtf8(value))
            .build());
  }

  @Test
  void observersSeeEveryLeaderAndEveryValueInOrder() throws InterruptedException {
    grant(1, 1_000);
    grant(2, 10);
    Received<LeaderRequest, LeaderResponse> eyes = new Received<>();
    ElectionGrpc.newStub(etcd.channel).observe(WHO, eyes);
    LeaderKey first = elections.campaign(campaign(1, "a")).getLeader();
    assertThat(eyes.next().getKv().getValue().toStringUtf8()).isEqualTo("a");

    Received<CampaignRequest, CampaignResponse> second = new Received<>();
    ElectionGrpc.newStub(etcd.channel).campaign(campaign(2, "b"), second);
    await().until(() -> etcd.revision() == 3);
    for (int i = 0; i < 50; i++) {
      proclaim(first, "a" + i);
    }
    elections.resign(ResignRequest.newBuilder().setLeader(first).build());
    LeaderKey next = second.next().getLeader();
    proclaim(next, "b2");
    etcd.keyspace.pass(20_000);
    elections.campaign(campaign(1, "c"));

    for (int i = 0; i < 50; i++) {
      assertThat(eyes.next().getKv().getValue().toStringUtf8()).isEqualTo("a" + i);
    }
    assertThat(eyes.next().getKv().getValue().toStringUtf8()).isEqualTo("b");
    assertThat(eyes.next().getKv().getValue().toStringUtf8()).isEqualTo("b2");
    assertThat(eyes.next().getKv().getValue().toStringUtf8()).isEqualTo("c");
    assertThat(next.getRev()).as("the fencing token grows").isGreaterThan(first.getRev());
  }

  @Test
  void aResignedLeaderCannotProclaim() {
    grant(1, 100);
    LeaderKey over = elections.campaign(campaign(1, "a")).getLeader();
    assertThat(elections.leader(WHO).getKv().getCreateRevision()).isEqualTo(over.getRev());
    ResignRequest resign = ResignRequest.newBuilder().setLeader(over).build();
    elections.resign(resign);

    assertRefused(() -> proclaim(over, "x"), "UNKNOWN: election: not leader");
    assertRefused(
        () -> proclaim(over.toBuilder().setRev(0).build(), "x"), "UNKNOWN: election: not leader");
    assertRefused(() -> elections.leader(WHO), "UNKNOWN: election: no leader");
    assertRefused(
        () -> elections.resign(ResignRequest.getDefaultInstance()),
        "UNKNOWN: \"leader\" field must be provided");
    assertThat(elections.resign(resign).getHeader().getRevision()).isEqualTo(3);
  }

  @Test
  void campaigningAgainProclaimsTheNewValue() {
    grant(1, 100);
    LeaderKey first = elections.campaign(campaign(1, "a")).getLeader();
    LeaderKey again = elections.campaign(campaign(1, "b")).getLeader();

    assertThat(again).isEqualTo(first);
    assertThat(elections.leader(WHO).getKv().getValue().toStringUtf8()).isEqualTo("b");
  }

  private static void assertRefused(Runnable call, String message) {
    assertThatThrownBy(call::run).isInstanceOf(StatusRuntimeException.class).hasMessage(message);
  }
}
