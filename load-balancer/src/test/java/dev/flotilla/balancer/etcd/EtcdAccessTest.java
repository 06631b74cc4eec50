package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.AuthRoleGetRequest;
import dev.flotilla.proto.etcd.v3.AuthStatusRequest;
import dev.flotilla.proto.etcd.v3.AuthUserChangePasswordRequest;
import dev.flotilla.proto.etcd.v3.AuthUserGetRequest;
import dev.flotilla.proto.etcd.v3.AuthUserGrantRoleRequest;
import dev.flotilla.proto.etcd.v3.AuthUserListRequest;
import dev.flotilla.proto.etcd.v3.AuthUserListResponse;
import dev.flotilla.proto.etcd.v3.AuthenticateRequest;
import dev.flotilla.proto.etcd.v3.ClusterGrpc;
import dev.flotilla.proto.etcd.v3.CompactionRequest;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveResponse;
import dev.flotilla.proto.etcd.v3.LeaseLeasesRequest;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.etcd.v3.LeaseStatus;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.LockRequest;
import dev.flotilla.proto.etcd.v3.MemberListRequest;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests access control in the etcd API. Ordinary users have permissions only for the prefix {@code
 * app/}.
 */
final class EtcdAccessTest {
  private static final TestAccess ACCESS = new TestAccess();
  private static final Queue<String> AUDIT = new ConcurrentLinkedQueue<>();

  /** A caller's requests may hold 32 MiB. */
  private static final AdmissionLimits LIMITS =
      new AdmissionLimits(4_096, 1 << 20, MemoryPlan.forHeap(512 << 20), Duration.ofSeconds(5));

  private static final TestEtcd ETCD =
      new TestEtcd(
          ACCESS, LIMITS, new AuditTrail.Options(AuditTrail.Operations.ALL, false), AUDIT::add);
  private static final String DENIED = "PERMISSION_DENIED etcdserver: permission denied";

  @AfterAll
  static void close() {
    ETCD.close();
  }

  private static ClientInterceptor token(String user) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), user);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  private static KVGrpc.KVBlockingStub kv(String user) {
    return ETCD.kv.withInterceptors(token(user));
  }

  private static String outcome(Runnable call) {
    try {
      call.run();
      return "done";
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() + " " + e.getStatus().getDescription();
    }
  }

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static RangeRequest range(String key) {
    return RangeRequest.newBuilder().setKey(key(key)).build();
  }

  private static RangeRequest all() {
    return RangeRequest.newBuilder()
        .setKey(KeyInterval.UNBOUNDED)
        .setRangeEnd(KeyInterval.UNBOUNDED)
        .build();
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(key(key)).setValue(key("v")).build();
  }

  @Test
  void whoIsNotKnownGetsWhatClientsActOn() {
    assertThat(outcome(() -> ETCD.kv.range(range("app/a"))))
        .isEqualTo("INVALID_ARGUMENT etcdserver: user name is empty");
    assertThat(outcome(() -> kv("nobody").range(range("app/a"))))
        .isEqualTo("UNAUTHENTICATED etcdserver: invalid auth token");
  }

  @Test
  void readsAndWritesNeedTheirOwnRight() {
    assertThat(outcome(() -> kv("reader").range(range("app/a")))).isEqualTo("done");
    assertThat(outcome(() -> kv("reader").range(range("other")))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("reader").range(all()))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("reader").put(put("app/a")))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("writer").put(put("app/a")))).isEqualTo("done");
    assertThat(outcome(() -> kv("writer").range(range("app/a")))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("admin").range(all()))).isEqualTo("done");
  }

  @Test
  void oldValuesAreReadToo() {
    PutRequest put = put("app/a").toBuilder().setPrevKv(true).build();
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder().setKey(key("app/a")).setPrevKv(true).build();
    assertThat(outcome(() -> kv("writer").put(put))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("writer").deleteRange(delete))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("editor").put(put))).isEqualTo("done");
  }

  @Test
  void everyPartOfATransactionIsChecked() {
    RequestOp write = RequestOp.newBuilder().setRequestPut(put("app/a")).build();
    RequestOp outside = RequestOp.newBuilder().setRequestPut(put("other")).build();
    Compare compare = Compare.newBuilder().setKey(key("app/a")).build();
    TxnRequest plain = TxnRequest.newBuilder().addSuccess(write).build();
    TxnRequest conditional = plain.toBuilder().addCompare(compare).build();
    TxnRequest notTaken = plain.toBuilder().addFailure(outside).build();
    TxnRequest nested =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(notTaken)).build();
    assertThat(outcome(() -> kv("writer").txn(plain))).isEqualTo("done");
    assertThat(outcome(() -> kv("writer").txn(conditional))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("editor").txn(conditional))).isEqualTo("done");
    assertThat(outcome(() -> kv("editor").txn(notTaken))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("editor").txn(nested))).isEqualTo(DENIED);
  }

  @Test
  void aLeaseIsRevokedByWhoMayWriteItsKeys() {
    LeaseGrpc.LeaseBlockingStub editor =
        LeaseGrpc.newBlockingStub(ETCD.channel).withInterceptors(token("editor"));
    long lease = editor.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()).getID();
    kv("admin").put(put("other").toBuilder().setLease(lease).build());
    assertThat(
            outcome(() -> editor.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build())))
        .isEqualTo(DENIED);
    assertThat(
            outcome(() ->
                editor.leaseTimeToLive(
                    LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build())))
        .isEqualTo(DENIED);
  }

  private static long grant(String user) {
    return LeaseGrpc.newBlockingStub(ETCD.channel)
        .withInterceptors(token(user))
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
        .getID();
  }

  /** Otherwise, the lease's owner could no longer revoke it to release their locks. */
  @Test
  void nobodyAttachesAKeyToTheLeaseOfOthersKeys() {
    long lease = grant("admin");
    PutRequest put = put("app/attached").toBuilder().setLease(lease).build();
    assertThat(outcome(() -> kv("writer").put(put))).isEqualTo("done");
    kv("admin").put(put("leased").toBuilder().setLease(lease).build());

    TxnRequest inner =
        TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestPut(put)).build();
    TxnRequest nested =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(inner)).build();
    LockRequest lock = LockRequest.newBuilder().setName(key("app/l")).setLease(lease).build();
    assertThat(outcome(() -> kv("writer").put(put))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("writer").txn(nested))).isEqualTo(DENIED);
    assertThat(
            outcome(() ->
                LockGrpc.newBlockingStub(ETCD.channel)
                    .withInterceptors(token("editor"))
                    .lock(lock)))
        .endsWith("permission denied");
    awaitAudit("denied", "lease", "leased");
  }

  @Test
  void aRemovedUserRenewsNoLease() throws InterruptedException {
    LeaseKeepAliveRequest renewal =
        LeaseKeepAliveRequest.newBuilder().setID(grant("editor")).build();
    Received<LeaseKeepAliveRequest, LeaseKeepAliveResponse> received = new Received<>();
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(ETCD.channel).withInterceptors(token("editor")).leaseKeepAlive(received);
    requests.onNext(renewal);
    assertThat(received.next().getTTL()).isPositive();

    ACCESS.set(TestAccess.table().toBuilder().clearUsers().build());
    try {
      requests.onNext(renewal);
      requests.onCompleted();
      assertThat(received.end().getDescription()).isEqualTo("etcdserver: invalid auth token");
      assertThat(received.isEmpty()).isTrue();
    } finally {
      ACCESS.set(TestAccess.table());
    }
  }

  @Test
  void aCallThatWasHeldBackNeedsItsRightWhenItRuns() throws InterruptedException {
    Received<AuthUserListRequest, AuthUserListResponse> received = new Received<>();
    StreamObserver<AuthUserListRequest> request =
        ClientCalls.asyncClientStreamingCall(
            token("admin")
                .interceptCall(AuthGrpc.getUserListMethod(), CallOptions.DEFAULT, ETCD.channel),
            received);
    request.onNext(AuthUserListRequest.getDefaultInstance());
    kv("admin").range(all()); // on the same connection, so the call above is admitted by now
    ACCESS.set(TestAccess.table().toBuilder().clearUsers().build());
    try {
      request.onCompleted();
      assertThat(received.end().getDescription()).isEqualTo("etcdserver: invalid auth token");
    } finally {
      ACCESS.set(TestAccess.table());
    }
  }

  @Test
  void anEmptyPasswordLogsNobodyIn() {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(ETCD.channel);
    try {
      auth.withInterceptors(token("admin"))
          .userChangePassword(AuthUserChangePasswordRequest.newBuilder().setName("reader").build());
      assertThat(
              outcome(() ->
                  auth.authenticate(AuthenticateRequest.newBuilder().setName("reader").build())))
          .contains("authentication failed");
    } finally {
      ACCESS.set(TestAccess.table());
    }
  }

  @Test
  void watchesAreInTheAuditLog() {
    Received<WatchRequest, WatchResponse> received = new Received<>();
    StreamObserver<WatchRequest> requests =
        WatchGrpc.newStub(ETCD.channel).withInterceptors(token("reader")).watch(received);
    requests.onNext(watch(key("watched"), ByteString.EMPTY));
    requests.onNext(watch(key("app/watched"), ByteString.EMPTY));
    awaitAudit("denied", "watch", "watched");
    awaitAudit("operation", "watch", "app/watched");
    received.hangUp();
  }

  private static void awaitAudit(String... words) {
    await()
        .until(() ->
            AUDIT.stream()
                .anyMatch(
                    line -> Stream.of(words).allMatch(word -> line.contains('"' + word + '"'))));
  }

  @Test
  @Tag("slow")
  void theWatchesOfAllStreamsOfACallerHaveOneLimit() throws InterruptedException {
    WatchRequest large = watch(key("app/" + "x".repeat(3 << 20)), ByteString.EMPTY);
    List<Received<WatchRequest, WatchResponse>> streams = new ArrayList<>();
    long fitting = LIMITS.memory().callerLimit(Account.WATCHES) / large.getSerializedSize();
    for (int i = 0; i < fitting; i++) {
      assertThat(refusal("editor", large, streams)).isEmpty();
    }
    assertThat(refusal("editor", large, streams)).contains("too many watches");
    assertThat(refusal("reader", large, streams)).isEmpty();
    streams.removeFirst().hangUp();
    await().until(() -> refusal("editor", large, streams).isEmpty());
    streams.forEach(Received::hangUp);
  }

  /**
   * Creates a watch on a new stream, which stays open. Returns the cancel reason, which is empty on
   * success.
   */
  private static String refusal(
      String user, WatchRequest watch, List<Received<WatchRequest, WatchResponse>> streams)
      throws InterruptedException {
    streams.add(new Received<>());
    WatchGrpc.newStub(ETCD.channel)
        .withInterceptors(token(user))
        .watch(streams.getLast())
        .onNext(watch);
    return streams.getLast().next().getCancelReason();
  }

  @Test
  void locksNeedTheirKeys() {
    LockGrpc.LockBlockingStub editor =
        LockGrpc.newBlockingStub(ETCD.channel).withInterceptors(token("editor"));
    assertThat(
            outcome(() -> editor.lock(LockRequest.newBuilder().setName(key("app/lock")).build())))
        .isEqualTo("done");
    assertThat(outcome(() -> editor.lock(LockRequest.newBuilder().setName(key("lock")).build())))
        .isEqualTo("UNKNOWN etcdserver: permission denied");
  }

  @Test
  void historyIsForOperators() {
    CompactionRequest compaction = CompactionRequest.newBuilder().setRevision(1).build();
    assertThat(outcome(() -> kv("editor").compact(compaction))).isEqualTo(DENIED);
    assertThat(outcome(() -> kv("operator").compact(compaction))).isNotEqualTo(DENIED);
  }

  @Test
  void aWatchNeedsTheRightForAllItsKeysAndEndsWithIt() throws InterruptedException {
    Received<WatchRequest, WatchResponse> received = new Received<>();
    StreamObserver<WatchRequest> requests =
        WatchGrpc.newStub(ETCD.channel).withInterceptors(token("reader")).watch(received);
    requests.onNext(watch(KeyInterval.UNBOUNDED, KeyInterval.UNBOUNDED));
    WatchResponse refused = received.next();
    assertThat(refused.getCanceled()).isTrue();
    assertThat(refused.getCancelReason()).contains("permission denied");

    requests.onNext(watch(key("app/"), KeyInterval.afterPrefix(key("app/"))));
    assertThat(received.next().getCanceled()).isFalse();
    kv("writer").put(put("app/new"));
    assertThat(received.next().getEventsCount()).isEqualTo(1);

    ACCESS.set(TestAccess.table().toBuilder().clearRoles().build());
    kv("admin").put(put("app/new"));
    WatchResponse ended = received.next();
    ACCESS.set(TestAccess.table());
    assertThat(ended.getCanceled()).isTrue();
    assertThat(ended.getEventsCount()).isZero();
    received.hangUp();
    assertThat(received.end().getCode()).isEqualTo(Status.Code.CANCELLED);
  }

  private static WatchRequest watch(ByteString key, ByteString end) {
    return WatchRequest.newBuilder()
        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key).setRangeEnd(end))
        .build();
  }

  @Test
  void usersSeeRenewAndRevokeTheirOwnLeasesOnly() throws InterruptedException {
    long own = grant("writer");
    long others = grant("editor");
    LeaseGrpc.LeaseBlockingStub writer =
        LeaseGrpc.newBlockingStub(ETCD.channel).withInterceptors(token("writer"));
    Received<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewed = new Received<>();
    StreamObserver<LeaseKeepAliveRequest> renewals =
        LeaseGrpc.newStub(ETCD.channel).withInterceptors(token("writer")).leaseKeepAlive(renewed);

    List<Long> asked = List.of(own, others, own);
    asked.forEach(id -> renewals.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build()));

    for (long id : asked) {
      assertThat(renewed.next())
          .extracting(LeaseKeepAliveResponse::getID, LeaseKeepAliveResponse::getTTL)
          .containsExactly(id, id == own ? 600L : 0L);
    }
    renewed.hangUp();
    assertThat(writer.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList())
        .extracting(LeaseStatus::getID)
        .contains(own)
        .doesNotContain(others);
    assertThat(
            outcome(() ->
                writer.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(others).build())))
        .isEqualTo(DENIED);
    assertThat(
            outcome(
                () -> writer.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(others).build())))
        .isEqualTo(DENIED);
    assertThat(
            outcome(() -> writer.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(own).build())))
        .isEqualTo("done");
  }

  @Test
  void aBadTokenRefusesEachWatchAndLeavesTheStreamOpen() throws InterruptedException {
    Received<WatchRequest, WatchResponse> received = new Received<>();
    StreamObserver<WatchRequest> requests =
        WatchGrpc.newStub(ETCD.channel).withInterceptors(token("nobody")).watch(received);

    for (int i = 0; i < 2; i++) {
      requests.onNext(watch(key("app/a"), ByteString.EMPTY));
      assertThat(received.next().getCancelReason())
          .isEqualTo("rpc error: code = Unauthenticated desc = etcdserver: invalid auth token");
    }
    received.hangUp();
  }

  @Test
  void usersReadTheirOwnUserAndRoles() {
    AuthGrpc.AuthBlockingStub reader =
        AuthGrpc.newBlockingStub(ETCD.channel).withInterceptors(token("reader"));

    assertThat(
            reader
                .userGet(AuthUserGetRequest.newBuilder().setName("reader").build())
                .getRolesList())
        .containsExactly("reader");
    assertThat(
            reader
                .roleGet(AuthRoleGetRequest.newBuilder().setRole("reader").build())
                .getPermCount())
        .isEqualTo(1);
    assertThat(
            outcome(() -> reader.userGet(AuthUserGetRequest.newBuilder().setName("admin").build())))
        .isEqualTo(DENIED);
    assertThat(
            outcome(
                () -> reader.roleGet(AuthRoleGetRequest.newBuilder().setRole("writer").build())))
        .isEqualTo(DENIED);
  }

  @Test
  void clientsFindTheMembersAndTheNeedToLogInWithoutAUser() {
    assertThat(
            ClusterGrpc.newBlockingStub(ETCD.channel)
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembersCount())
        .isEqualTo(1);
    assertThat(
            AuthGrpc.newBlockingStub(ETCD.channel)
                .authStatus(AuthStatusRequest.getDefaultInstance())
                .getEnabled())
        .isTrue();
  }

  @Test
  void aMissingUserIsNamedBeforeAMissingRole() {
    AuthUserGrantRoleRequest grant =
        AuthUserGrantRoleRequest.newBuilder().setUser("nobody").setRole("nothing").build();

    assertThat(
            outcome(() ->
                AuthGrpc.newBlockingStub(ETCD.channel)
                    .withInterceptors(token("admin"))
                    .userGrantRole(grant)))
        .isEqualTo("FAILED_PRECONDITION etcdserver: user name not found");
  }

  @Test
  void aRangeDeleteIsAuditedAndCanBeDenied() {
    DeleteRangeRequest one = DeleteRangeRequest.newBuilder().setKey(key("app/m")).build();
    DeleteRangeRequest range = one.toBuilder().setRangeEnd(key("app/mz")).build();
    TxnRequest.Builder nested = TxnRequest.newBuilder();
    nested
        .addFailureBuilder()
        .getRequestTxnBuilder()
        .addSuccessBuilder()
        .setRequestDeleteRange(range);
    assertThat(outcome(() -> kv("editor").txn(nested.build()))).isEqualTo("done");
    await()
        .until(() ->
            AUDIT.stream()
                .anyMatch(
                    line -> line.matches(".*mass-deletion.*editor@.*'app/m' up to 'app/mz'.*")));

    AccessTable.Builder table = TestAccess.table().toBuilder();
    table.getRolesBuilderList().forEach(role -> role.setDenyMassDeletion(true));
    ACCESS.set(table.build());
    try {
      assertThat(outcome(() -> kv("editor").deleteRange(range))).isEqualTo(DENIED);
      assertThat(outcome(() -> kv("editor").txn(nested.build()))).isEqualTo(DENIED);
      assertThat(outcome(() -> kv("editor").deleteRange(one))).isEqualTo("done");
    } finally {
      ACCESS.set(TestAccess.table());
    }
  }
}
