package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.proto.etcd.v3.CompactionRequest;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import io.grpc.StatusRuntimeException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class EtcdKvTest {
  private final TestEtcd etcd = new TestEtcd();
  private final KVGrpc.KVBlockingStub kv = etcd.kv;

  @AfterEach
  void close() {
    etcd.close();
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(utf8(key)).setValue(utf8(value)).build();
  }

  @Test
  void aValueIsFoundWithTheRevisionOfItsPut() {
    long revision = kv.put(put("a", "1")).getHeader().getRevision();

    RangeResponse found = kv.range(RangeRequest.newBuilder().setKey(utf8("a")).build());

    assertThat(found.getKvsList())
        .containsExactly(
            KeyValue.newBuilder()
                .setKey(utf8("a"))
                .setValue(utf8("1"))
                .setCreateRevision(revision)
                .setModRevision(revision)
                .setVersion(1)
                .build());
    assertThat(found.getHeader().getRevision()).isEqualTo(revision).isEqualTo(2);
    assertThat(found.getHeader().getClusterId()).isNotZero();
    assertThat(found.getHeader().getMemberId()).isNotZero();
    assertThat(found.getHeader().getRaftTerm()).isEqualTo(1);
  }

  @Test
  void aDeleteTellsHowManyKeysThereWere() {
    kv.put(put("a", "1"));
    DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(utf8("a")).build();

    assertThat(kv.deleteRange(delete).getDeleted()).isEqualTo(1);
    assertThat(kv.deleteRange(delete).getDeleted()).isZero();
  }

  @Test
  void aTransactionWritesWhenItsComparisonsHold() {
    TxnRequest lead =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder().setKey(utf8("lead")).setTarget(Compare.CompareTarget.CREATE))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put("lead", "me")))
            .addFailure(
                RequestOp.newBuilder()
                    .setRequestRange(RangeRequest.newBuilder().setKey(utf8("lead"))))
            .build();

    TxnResponse first = kv.txn(lead);
    TxnResponse second = kv.txn(lead);

    assertThat(first.getSucceeded()).isTrue();
    assertThat(first.getResponses(0).getResponsePut().getHeader().getRevision()).isEqualTo(2);
    assertThat(second.getSucceeded()).isFalse();
    assertThat(second.getResponses(0).getResponseRange().getKvs(0).getValue())
        .isEqualTo(utf8("me"));
    assertThat(second.getHeader().getRevision()).isEqualTo(2);
  }

  @Test
  void aLargeRangeIsReadInPagesAtOneRevision() {
    ByteString value = ByteString.copyFrom(new byte[300_000]);
    for (int i = 0; i < 10; i++) {
      kv.put(PutRequest.newBuilder().setKey(utf8("k" + i)).setValue(value).build());
    }

    RangeResponse all = kv.range(RangeCall.prefix(utf8("k")).build());

    assertThat(all.getKvsCount()).isEqualTo(10);
    assertThat(all.getCount()).isEqualTo(10);
    assertThat(all.getHeader().getRevision()).isEqualTo(11);
    assertThat(etcd.keyspace.requests()).hasSizeGreaterThan(12);
  }

  @Test
  void refusalsHaveTheCodesAndTextsOfEtcd() {
    kv.put(put("a", "1"));
    kv.put(put("a", "2"));
    kv.compact(CompactionRequest.newBuilder().setRevision(3).build());

    assertRefused(() -> kv.put(put("", "1")), "INVALID_ARGUMENT: etcdserver: key is not provided");
    assertRefused(
        () -> kv.put(put("a", "1").toBuilder().setLease(7).build()),
        "NOT_FOUND: etcdserver: requested lease not found");
    assertRefused(
        () -> kv.put(put("a", "x".repeat(1_600_000))),
        "INVALID_ARGUMENT: etcdserver: request is too large");
    assertRefused(
        () -> kv.range(RangeRequest.newBuilder().setKey(utf8("a")).setRevision(2).build()),
        "OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted");
    assertRefused(
        () -> kv.range(RangeRequest.newBuilder().setKey(utf8("a")).setRevision(9).build()),
        "OUT_OF_RANGE: etcdserver: mvcc: required revision is a future revision");
  }

  @Test
  void withoutALeaderOnlySerializableReadsAreAnswered() {
    kv.put(put("a", "1"));
    etcd.keyspace.trouble(Trouble.NO_LEADER);
    RangeRequest range = RangeRequest.newBuilder().setKey(utf8("a")).build();

    assertThat(kv.range(range.toBuilder().setSerializable(true).build()).getCount()).isEqualTo(1);
    assertRefused(() -> kv.range(range), "UNAVAILABLE: etcdserver: no leader");
    assertRefused(() -> kv.put(put("a", "1")), "UNAVAILABLE: etcdserver: no leader");
  }

  /**
   * Clients use such a transaction to check that they still hold a lock, which a stale read could
   * wrongly confirm.
   */
  @Test
  void aTransactionOfComparisonsOnlyIsAnsweredByTheLeader() {
    TxnRequest check =
        TxnRequest.newBuilder().addCompare(Compare.newBuilder().setKey(utf8("lock"))).build();
    assertThat(kv.txn(check).getSucceeded()).isTrue();

    etcd.keyspace.trouble(Trouble.NO_LEADER);

    assertRefused(() -> kv.txn(check), "UNAVAILABLE: etcdserver: no leader");
  }

  @Test
  void aWriteWithoutAnAnswerTimesOut() {
    etcd.keyspace.trouble(Trouble.ANSWERS_LOST);

    assertRefused(() -> kv.put(put("a", "1")), "UNAVAILABLE: etcdserver: request timed out");
  }

  private static void assertRefused(Runnable call, String message) {
    assertThatThrownBy(call::run).isInstanceOf(StatusRuntimeException.class).hasMessage(message);
  }
}
