package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.LockRequest;
import dev.flotilla.proto.etcd.v3.LockResponse;
import dev.flotilla.proto.etcd.v3.UnlockRequest;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class EtcdLockTest {
  private final TestEtcd etcd = new TestEtcd();
  private final LockGrpc.LockBlockingStub locks = LockGrpc.newBlockingStub(etcd.channel);

  @AfterEach
  void close() {
    etcd.close();
  }

  private void grant(long lease, long seconds) {
    LeaseGrpc.newBlockingStub(etcd.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds).build());
  }

  private static LockRequest lock(long lease) {
    return LockRequest.newBuilder().setName(ByteString.copyFromUtf8("L")).setLease(lease).build();
  }

  private Received<LockRequest, LockResponse> ask(long lease) {
    Received<LockRequest, LockResponse> received = new Received<>();
    LockGrpc.newStub(etcd.channel).lock(lock(lease), received);
    return received;
  }

  /** Lease 1 has the lock, and lease 2 waits for it. */
  private Received<LockRequest, LockResponse> askForLockHeldByAnother(
      long holderSeconds, long waiterSeconds) {
    grant(1, holderSeconds);
    grant(2, waiterSeconds);
    locks.lock(lock(1));
    Received<LockRequest, LockResponse> waiting = ask(2);
    awaitKeys("L/1", "L/2");
    return waiting;
  }

  private void unlock(String key) {
    locks.unlock(UnlockRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  private List<String> keys() {
    RangeResponse range = etcd.kv.range(RangeCall.prefix(ByteString.copyFromUtf8("L/")).build());
    return range.getKvsList().stream().map(KeyValue::getKey).map(ByteString::toStringUtf8).toList();
  }

  private void awaitKeys(String... expected) {
    await().untilAsserted(() -> assertThat(keys()).containsExactly(expected));
  }

  @Test
  void aLockPassesFromHolderToHolderInTheOrderOfRequests() throws InterruptedException {
    grant(0x10, 100);
    grant(0x11, 100);
    grant(0x12, 100);

    assertThat(locks.lock(lock(0x10)).getKey().toStringUtf8()).isEqualTo("L/10");
    assertThat(locks.lock(lock(0x10)).getKey().toStringUtf8()).isEqualTo("L/10");
    assertThat(etcd.put("other", "1")).as("locking again writes nothing").isEqualTo(3);
    Received<LockRequest, LockResponse> second = ask(0x12);
    awaitKeys("L/10", "L/12");
    Received<LockRequest, LockResponse> third = ask(0x11);
    awaitKeys("L/10", "L/11", "L/12");
    assertThat(second.isEmpty()).isTrue();

    unlock("L/10");
    assertThat(second.next().getKey().toStringUtf8()).isEqualTo("L/12");
    assertThat(third.isEmpty()).isTrue();
    unlock("L/12");
    assertThat(third.next().getKey().toStringUtf8()).isEqualTo("L/11");
    unlock("L/11");
    unlock("L/11");
    assertThat(keys()).isEmpty();
  }

  @Test
  void aWaiterThatHangsUpLeavesTheQueue() throws InterruptedException {
    grant(3, 100);
    Received<LockRequest, LockResponse> second = askForLockHeldByAnother(100, 100);
    Received<LockRequest, LockResponse> third = ask(3);
    awaitKeys("L/1", "L/2", "L/3");

    second.hangUp();
    awaitKeys("L/1", "L/3");
    unlock("L/1");

    assertThat(third.next().getKey().toStringUtf8()).isEqualTo("L/3");
  }

  @Test
  void aClientThatAskedAgainKeepsItsLockWhenTheFirstCallEnds() throws InterruptedException {
    Received<LockRequest, LockResponse> lost = askForLockHeldByAnother(100, 100);
    long written = etcd.revision();
    Received<LockRequest, LockResponse> again = ask(2);
    await().until(() -> etcd.revision() > written);

    lost.hangUp();
    lost.end();
    unlock("L/1");

    assertThat(again.next().getKey().toStringUtf8()).isEqualTo("L/2");
    assertThat(keys()).containsExactly("L/2");
  }

  @Test
  void aLeaseThatEndsWhileWaitingDoesNotGetTheLock() {
    Received<LockRequest, LockResponse> second = askForLockHeldByAnother(1_000, 10);

    etcd.keyspace.pass(20_000);

    assertThat(second.end().getCode()).isEqualTo(Status.Code.UNKNOWN);
    assertThat(second.end().getDescription()).isEqualTo("mutex: session is expired");
    assertThat(keys()).containsExactly("L/1");
  }

  @Test
  void theLockPassesToTheWaiterWhenTheHoldersLeaseExpires() throws InterruptedException {
    Received<LockRequest, LockResponse> second = askForLockHeldByAnother(10, 1_000);

    etcd.keyspace.pass(20_000);

    assertThat(second.next().getKey().toStringUtf8()).isEqualTo("L/2");
  }

  @Test
  void aWaiterGoesOnWhenThereIsALeaderAgain() throws InterruptedException {
    Received<LockRequest, LockResponse> second = askForLockHeldByAnother(100, 100);

    etcd.keyspace.trouble(Trouble.NO_LEADER);
    etcd.keyspace.timeOutReads();
    etcd.keyspace.trouble(Trouble.NONE);
    unlock("L/1");

    assertThat(second.next().getKey().toStringUtf8()).isEqualTo("L/2");
  }

  @Test
  void aCancelledCallReleasesItsKeyEvenIfTheWritesAnswerWasLost() throws InterruptedException {
    grant(1, 100);
    grant(2, 100);
    etcd.keyspace.trouble(Trouble.ANSWERS_LOST);
    Received<LockRequest, LockResponse> first = ask(1);
    awaitKeys("L/1");

    first.hangUp();
    first.end();
    etcd.keyspace.trouble(Trouble.NONE);

    assertThat(ask(2).next().getKey().toStringUtf8()).isEqualTo("L/2");
  }

  @Test
  void aLockRequestWithoutALeaseIsGrantedOne() {
    LockResponse held = locks.lock(lock(0));

    KeyValue key = etcd.kv.range(RangeCall.prefix(held.getKey()).build()).getKvs(0);
    assertThat(held.getKey().toStringUtf8()).isEqualTo("L/" + Long.toHexString(key.getLease()));
  }

  @Test
  void anUnknownLeaseIsRefusedWithTheCodeOfThisService() {
    assertThatThrownBy(() -> locks.lock(lock(404)))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessage("UNKNOWN: etcdserver: requested lease not found");
  }

  @Test
  void onlyContendersForTheSameNameDelayALock() {
    grant(1, 100);
    grant(2, 100);
    etcd.put("L/last-run", "yesterday");
    etcd.put("L/2024", "a name that looks like a lease");
    locks.lock(lock(1).toBuilder().setName(ByteString.copyFromUtf8("L/a")).build());

    assertThat(locks.lock(lock(2)).getKey().toStringUtf8()).isEqualTo("L/2");
  }

  @Test
  void aPlainKeyInAContendersPlaceDoesNotOvertakeTheHolder() throws InterruptedException {
    etcd.put("L/2", "older than the holder");
    grant(1, 100);
    grant(2, 100);
    locks.lock(lock(1));
    long held = etcd.revision();

    Received<LockRequest, LockResponse> second = ask(2);
    await().until(() -> etcd.revision() == held + 2);
    assertThat(second.isEmpty()).isTrue();

    unlock("L/1");
    assertThat(second.next().getKey().toStringUtf8()).isEqualTo("L/2");
  }

  @Test
  void aHolderIsFoundBehindSeveralPagesOfOtherKeys() throws InterruptedException {
    for (int i = 0; i < 40; i++) {
      etcd.put("L/0" + "x".repeat(1_000) + i, "");
    }
    grant(1, 100);
    grant(2, 100);
    locks.lock(lock(1));
    Received<LockRequest, LockResponse> second = ask(2);
    await().until(() -> keys().contains("L/2"));
    locks.lock(lock(1)); // gives the second call a round trip's time
    assertThat(second.isEmpty()).isTrue();

    unlock("L/1");
    assertThat(second.next().getKey().toStringUtf8()).isEqualTo("L/2");
  }
}
