package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.proto.etcd.v3.CompactionRequest;
import dev.flotilla.proto.etcd.v3.WatchCancelRequest;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest.FilterType;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchProgressRequest;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.Event.EventType;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class EtcdWatchTest {
  private final TestEtcd etcd = new TestEtcd();
  private final WatchGrpc.WatchStub watch = WatchGrpc.newStub(etcd.channel);
  private final Received<WatchRequest, WatchResponse> received = new Received<>();

  @AfterEach
  void close() {
    etcd.close();
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static WatchCreateRequest.Builder key(String key) {
    return WatchCreateRequest.newBuilder().setKey(utf8(key));
  }

  private static WatchRequest create(WatchCreateRequest.Builder request) {
    return WatchRequest.newBuilder().setCreateRequest(request).build();
  }

  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  @Test
  void aNewWatchGetsTheEventsAfterItsCreationRevision() throws InterruptedException {
    long before = etcd.put("a", "1");
    StreamObserver<WatchRequest> stream = watch.watch(received);
    stream.onNext(create(key("a")));

    WatchResponse created = received.next();
    assertThat(created.getCreated()).isTrue();
    assertThat(created.getWatchId()).isZero();
    assertThat(created.getHeader().getRevision()).isEqualTo(before);

    stream.onCompleted(); // the watch goes on
    long revision = etcd.put("a", "2");
    etcd.put("b", "other");
    etcd.kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(utf8("a")).build());

    WatchResponse second = received.next();
    assertThat(second.getHeader().getRevision()).isGreaterThanOrEqualTo(revision);
    assertThat(second.getEventsList())
        .containsExactly(
            Event.newBuilder()
                .setKv(
                    KeyValue.newBuilder()
                        .setKey(utf8("a"))
                        .setValue(utf8("2"))
                        .setCreateRevision(before)
                        .setModRevision(revision)
                        .setVersion(2))
                .build());
    assertThat(received.next().getEventsList())
        .containsExactly(
            Event.newBuilder()
                .setType(EventType.DELETE)
                .setKv(KeyValue.newBuilder().setKey(utf8("a")).setModRevision(revision + 2))
                .build());
  }

  @Test
  void aWatchBeginsInThePastAndGoesOn() throws InterruptedException {
    long first = etcd.put("a", "1");
    etcd.put("a", "2");
    StreamObserver<WatchRequest> stream = watch.watch(received);
    stream.onNext(create(key("a").setStartRevision(first).setPrevKv(true)));

    assertThat(received.next().getCreated()).isTrue();
    WatchResponse past = received.next();
    etcd.put("a", "3");
    WatchResponse now = received.next();

    assertThat(past.getEventsList())
        .extracting(event -> event.getKv().getValue().toStringUtf8())
        .containsExactly("1", "2");
    assertThat(past.getEvents(1).getPrevKv().getValue()).isEqualTo(utf8("1"));
    assertThat(now.getEvents(0).getPrevKv().getValue()).isEqualTo(utf8("2"));
  }

  @Test
  void aCompactedWatchIsCanceledAndTheOthersGoOn() throws InterruptedException {
    etcd.put("a", "1");
    etcd.put("a", "2");
    long newest = etcd.put("a", "3");
    StreamObserver<WatchRequest> stream = watch.watch(received);
    stream.onNext(create(key("a")));
    assertThat(received.next().getCreated()).isTrue();
    etcd.kv.compact(CompactionRequest.newBuilder().setRevision(newest).build());

    stream.onNext(create(key("a").setStartRevision(2)));

    assertThat(received.next().getCreated()).isTrue();
    WatchResponse canceled = received.next();
    assertThat(canceled.getCanceled()).isTrue();
    assertThat(canceled.getWatchId()).isEqualTo(1);
    assertThat(canceled.getCompactRevision()).isEqualTo(newest);
    assertThat(canceled.getCancelReason()).isEmpty();
    etcd.put("a", "4");
    assertThat(received.next().getWatchId()).isZero();
  }

  @Test
  void emptyRangesAndTakenIdsAreCanceledAtOnce() throws InterruptedException {
    StreamObserver<WatchRequest> stream = watch.watch(received);
    stream.onNext(create(key("a").setWatchId(3)));
    stream.onNext(create(key("b").setWatchId(3)));
    stream.onNext(create(key("c").setRangeEnd(utf8("a"))));

    assertThat(received.next().getWatchId()).isEqualTo(3);
    assertRefused(received.next(), "mvcc: duplicate watch ID provided on the WatchStream");
    assertRefused(received.next(), "mvcc: watcher range is empty");
  }

  private static void assertRefused(WatchResponse answer, String reason) {
    assertThat(answer.getWatchId()).isEqualTo(-1);
    assertThat(answer.getCreated()).isTrue();
    assertThat(answer.getCanceled()).isTrue();
    assertThat(answer.getCancelReason()).isEqualTo(reason);
  }

  @Test
  void aCanceledWatchGetsNothingMore() throws InterruptedException {
    StreamObserver<WatchRequest> stream = watch.watch(received);
    stream.onNext(create(key("a")));
    stream.onNext(create(key("a")));
    stream.onNext(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.getDefaultInstance())
            .build());
    received.next();
    received.next();

    WatchResponse canceled = received.next();
    etcd.put("a", "1");

    assertThat(canceled.getCanceled()).isTrue();
    assertThat(canceled.getWatchId()).isZero();
    assertThat(received.next().getWatchId()).isEqualTo(1);
  }

  @Test
  void aProgressMessageComesAfterAllEventsUpToItsRevision() throws InterruptedException {
    StreamObserver<WatchRequest> stream = watch.watch(received);
    stream.onNext(create(key("a")));
    received.next();
    for (int i = 0; i < 20; i++) {
      long revision = etcd.put("a", "" + i);
      stream.onNext(PROGRESS);

      assertThat(received.next().getEvents(0).getKv().getModRevision()).isEqualTo(revision);
      WatchResponse progress = received.next();
      assertThat(progress.getWatchId()).isEqualTo(-1);
      assertThat(progress.getEventsCount()).isZero();
      assertThat(progress.getHeader().getRevision()).isEqualTo(revision);
    }
  }

  @Test
  void theNoPutFilterOmitsPutEvents() throws InterruptedException {
    StreamObserver<WatchRequest> stream = watch.watch(received);
    stream.onNext(create(key("a").addFilters(FilterType.NOPUT)));
    received.next();
    etcd.put("a", "1");
    etcd.kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(utf8("a")).build());

    assertThat(received.next().getEventsList())
        .extracting(Event::getType)
        .containsExactly(EventType.DELETE);
  }

  @Test
  void onlyAWatchThatWantsItGetsARevisionInFragments() throws InterruptedException {
    ByteString value = ByteString.copyFrom(new byte[300_000]);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 4; i++) {
      PutRequest put = PutRequest.newBuilder().setKey(utf8("k" + i)).setValue(value).build();
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }
    etcd.kv.txn(txn.build());
    WatchCreateRequest.Builder all = key("k").setRangeEnd(utf8("l")).setPrevKv(true);
    StreamObserver<WatchRequest> stream = watch.watch(received);
    stream.onNext(create(all));
    received.next();
    etcd.kv.txn(txn.build());

    assertThat(received.next().getEventsCount()).isEqualTo(4);

    stream.onNext(create(all.setFragment(true).setStartRevision(3)));
    received.next();
    WatchResponse first = received.next();
    WatchResponse last = received.next();
    assertThat(first.getFragment()).isTrue();
    assertThat(last.getFragment()).isFalse();
    assertThat(first.getEventsCount() + last.getEventsCount()).isEqualTo(4);
  }

  @Test
  void aClientThatReadsSlowlyMissesNothing() throws InterruptedException {
    Received<WatchRequest, WatchResponse> slow = new Received<>(true);
    watch.watch(slow).onNext(create(key("a")));
    slow.next();
    watch.watch(received).onNext(create(key("a")));
    received.next();
    String value = "v".repeat(20_000);
    int count = 500;
    for (int i = 0; i < count; i++) {
      etcd.put("a", i + value);
    }
    slow.read(Integer.MAX_VALUE);

    for (Received<WatchRequest, WatchResponse> each : List.of(received, slow)) {
      List<Long> versions = new ArrayList<>();
      while (versions.size() < count) {
        each.next().getEventsList().forEach(event -> versions.add(event.getKv().getVersion()));
      }
      assertThat(versions).isEqualTo(LongStream.rangeClosed(1, count).boxed().toList());
    }
  }

  @Test
  void withoutALeaderAStreamThatNeedsOneEnds() throws InterruptedException {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    Received<WatchRequest, WatchResponse> patient = new Received<>();
    watch.watch(patient).onNext(create(key("a")));
    watch
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .watch(received)
        .onNext(create(key("a")));
    received.next();
    patient.next();

    etcd.keyspace.trouble(Trouble.NO_LEADER);

    assertThat(received.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(received.end().getDescription()).isEqualTo("etcdserver: no leader");
    etcd.keyspace.trouble(Trouble.NONE);
    etcd.put("a", "1");
    assertThat(patient.next().getEventsCount()).isEqualTo(1);
  }

  @Test
  void whenTheServicesCloseClientsAreToldToConnectElsewhere() throws InterruptedException {
    watch.watch(received).onNext(create(key("a")));
    received.next();

    etcd.services.close();

    assertThat(received.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }
}
