package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveResponse;
import dev.flotilla.proto.etcd.v3.LeaseLeasesRequest;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.etcd.v3.LeaseStatus;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveResponse;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class EtcdLeaseTest {
  private final TestEtcd etcd = new TestEtcd();
  private final ManualEnvironment world = new ManualEnvironment();
  private final LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(etcd.channel);
  private final Received<LeaseKeepAliveRequest, LeaseKeepAliveResponse> received = new Received<>();

  @AfterEach
  void close() {
    etcd.close();
  }

  private long grant(long id, long seconds) {
    return leases
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(seconds).build())
        .getID();
  }

  private LeaseTimeToLiveResponse describe(long id) {
    return leases.leaseTimeToLive(
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
  }

  private static LeaseKeepAliveRequest renew(long id) {
    return LeaseKeepAliveRequest.newBuilder().setID(id).build();
  }

  @Test
  void aLeaseKnowsItsKeysAndItsTime() {
    long lease = grant(0, 60);
    for (int i = 0; i < 1_500; i++) {
      ByteString key = ByteString.copyFromUtf8("k" + i);
      etcd.kv.put(PutRequest.newBuilder().setKey(key).setLease(lease).build());
    }
    etcd.keyspace.pass(10_000);

    LeaseTimeToLiveResponse found = describe(lease);

    assertThat(lease).isPositive();
    assertThat(found.getGrantedTTL()).isEqualTo(60);
    assertThat(found.getTTL()).isBetween(49L, 51L);
    assertThat(found.getKeysList()).doesNotHaveDuplicates().hasSize(1_500);
    assertThat(describe(404).getTTL()).isEqualTo(-1);
  }

  @Test
  @Tag("slow")
  void allLeasesAreListed() {
    for (int id = 1; id <= 1_200; id++) {
      grant(id, 60);
    }

    assertThat(leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList())
        .extracting(LeaseStatus::getID)
        .doesNotHaveDuplicates()
        .hasSize(1_200);
  }

  @Test
  void revokingAnUnknownLeaseFails() {
    long lease = grant(7, 60);
    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());

    assertThatThrownBy(
            () -> leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build()))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessage("NOT_FOUND: etcdserver: requested lease not found");
  }

  @Test
  void renewalsAreAnsweredInOrderAndTheStreamEndsAfterTheLast() throws InterruptedException {
    grant(1, 10);
    grant(2, 20);
    StreamObserver<LeaseKeepAliveRequest> stream =
        LeaseGrpc.newStub(etcd.channel).leaseKeepAlive(received);
    stream.onNext(renew(1));
    stream.onNext(renew(404));
    stream.onNext(renew(2));
    stream.onNext(renew(1));
    stream.onCompleted();

    for (long[] expected : new long[][] {{1, 10}, {404, 0}, {2, 20}, {1, 10}}) {
      LeaseKeepAliveResponse answer = received.next();
      assertThat(answer.getID()).isEqualTo(expected[0]);
      assertThat(answer.getTTL()).isEqualTo(expected[1]);
    }
    assertThat(received.end().isOk()).isTrue();
  }

  @Test
  void renewalsThatComeMeanwhileShareOneCommand() {
    LeaseRenewals renewals = renewals();
    int before = etcd.keyspace.requests().size();
    List<Long> answered = new ArrayList<>();
    for (long id = 1; id <= 3_000; id++) {
      renewals.renew(id).thenAccept(answer -> answered.add(answer.getID()));
    }
    world.run();

    assertThat(answered).isEqualTo(LongStream.rangeClosed(1, 3_000).boxed().toList());
    assertThat(etcd.keyspace.requests()).hasSize(before + 2);
  }

  /**
   * An error would end the streams of all clients, which then connect again and add to the load.
   */
  @Test
  void renewalsWaitForAGroupWithTooMuchToDoButNotForLong() {
    LeaseRenewals renewals = renewals();
    etcd.keyspace.trouble(Trouble.OVERLOADED);
    CompletableFuture<?> first = renewals.renew(1);
    CompletableFuture<?> second = renewals.renew(2);
    world.pass(500_000_000L);
    assertThat(first).isNotDone();
    etcd.keyspace.trouble(Trouble.NONE);
    world.pass(100_000_000L);
    assertThat(first).isCompleted();
    assertThat(second).isCompleted();

    etcd.keyspace.trouble(Trouble.OVERLOADED);
    CompletableFuture<?> third = renewals.renew(3);
    world.pass(2_000_000_000L);
    assertThat(third).isCompletedExceptionally();
  }

  @Test
  void aBugFailsOneCommandOfRenewalsAndNotAllLaterOnes() {
    AtomicBoolean broken = new AtomicBoolean(true);
    MvccService service =
        (request, options) -> {
          if (broken.getAndSet(false)) {
            throw new IllegalStateException("as the test wants it");
          }
          return etcd.keyspace.execute(request, options);
        };
    LeaseRenewals renewals =
        new LeaseRenewals(
            new EtcdStore(service, LocalKeyspace.GROUP, EtcdIdentity.of("test", 1, "http://here")),
            world.loop(1));
    CompletableFuture<?> first = renewals.renew(1);
    CompletableFuture<?> second = renewals.renew(2);
    world.run();
    assertThat(first).isCompletedExceptionally();
    assertThat(second).isCompleted();
  }

  private LeaseRenewals renewals() {
    EtcdStore store =
        new EtcdStore(
            etcd.keyspace, LocalKeyspace.GROUP, EtcdIdentity.of("test", 1, "http://here"));
    return new LeaseRenewals(store, world.loop(1));
  }

  @Test
  void aStreamWithoutALeaderEndsSoThatItsClientConnectsAgain() {
    grant(1, 60);
    etcd.keyspace.trouble(Trouble.NO_LEADER);
    LeaseGrpc.newStub(etcd.channel).leaseKeepAlive(received).onNext(renew(1));

    assertThat(received.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(received.end().getDescription()).isEqualTo("etcdserver: no leader");
  }
}
