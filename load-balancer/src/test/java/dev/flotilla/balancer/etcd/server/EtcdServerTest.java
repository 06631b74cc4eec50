package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.AuthenticateRequest;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.LockRequest;
import dev.flotilla.proto.etcd.v3.LockResponse;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the etcd port with an in-memory keyspace and stub watch and lock services. */
final class EtcdServerTest {
  private final BlockingQueue<ServerCallStreamObserver<WatchResponse>> watches =
      new LinkedBlockingQueue<>();
  private final BlockingQueue<String> notices = new LinkedBlockingQueue<>();
  private final EtcdPort etcd = new EtcdPort(new Watches(), new Locks());

  @AfterEach
  void stop() {
    etcd.close();
  }

  @Test
  void onePortSpeaksGrpcAndJson() {
    try (RawCall put = post("/v3/kv/put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}")) {
      assertThat(put.status()).isEqualTo(200);
    }
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", etcd.port()).usePlaintext().build();
    try {
      ByteString value =
          KVGrpc.newBlockingStub(channel)
              .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("foo")).build())
              .getKvs(0)
              .getValue();
      assertThat(value.toStringUtf8()).isEqualTo("bar");
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aCallerThatHasNotLoggedInSendsSmallRequestsOnly() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", etcd.port()).usePlaintext().build();
    try {
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
      AuthenticateRequest.Builder request = AuthenticateRequest.newBuilder();
      assertThatThrownBy(() -> auth.authenticate(request.setPassword("x".repeat(8_000)).build()))
          .hasMessageContaining("authentication is not enabled");
      assertThatThrownBy(() -> auth.authenticate(request.setPassword("x".repeat(20_000)).build()))
          .hasMessageStartingWith("UNKNOWN"); // gRPC's status for an unparsable request
      assertThatThrownBy(() -> auth.withCompression("gzip").authenticate(request.clear().build()))
          .hasMessageStartingWith("UNIMPLEMENTED");
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void everyMessageOfAStreamIsAChunkOfItsOwn() throws InterruptedException {
    try (RawCall call = post("/v3/watch", "{\"create_request\":{}}{\"progress_request\":{}}")) {
      ServerCallStreamObserver<WatchResponse> watch = watches.take();
      assertThat(notices.take()).isEqualTo("CREATE_REQUEST");
      assertThat(notices.take()).isEqualTo("PROGRESS_REQUEST");
      watch.onNext(WatchResponse.newBuilder().setWatchId(1).setCreated(true).build());
      assertThat(call.next()).isEqualTo("{\"result\":{\"watch_id\":\"1\",\"created\":true}}\n");
      watch.onNext(WatchResponse.newBuilder().setCancelReason("x".repeat(100_000)).build());
      assertThat(call.next()).hasSizeGreaterThan(100_000).endsWith("\"}}\n");
      watch.onError(Status.UNAVAILABLE.withDescription("etcdserver: no leader").asException());
      assertThat(call.next())
          .isEqualTo(
              "{\"error\":{\"grpc_code\":14,\"http_code\":503,\"message\":\"etcdserver: no"
                  + " leader\",\"http_status\":\"Service Unavailable\"}}\n");
      assertThat(call.next()).isNull();
    }
  }

  @Test
  void aStreamThatFailsAtOnceHasTheErrorsStatus() throws InterruptedException {
    try (RawCall call = post("/v3/watch", "{}")) {
      watches.take().onError(Status.UNAVAILABLE.withDescription("no leader").asException());
      assertThat(call.status()).isEqualTo(503);
      assertThat(call.next()).startsWith("{\"error\":{\"grpc_code\":14");
    }
  }

  @Test
  void aDisconnectCancelsTheWatch() throws InterruptedException {
    try (RawCall call = post("/v3/watch", "{\"create_request\":{}}")) {
      watches.take().onNext(WatchResponse.newBuilder().setCreated(true).build());
      assertThat(call.status()).isEqualTo(200);
      assertThat(notices.take()).isEqualTo("CREATE_REQUEST");
    }
    assertThat(notices.take()).isEqualTo("watch cancelled");
  }

  @Test
  void aDisconnectCancelsAWaitingLockCall() throws InterruptedException {
    try (RawCall _ = post("/v3/lock/lock", "{}")) {
      assertThat(notices.take()).isEqualTo("lock wanted");
    }
    assertThat(notices.take()).isEqualTo("lock cancelled");
    await("flotilla_balancer_waiting", 0);
  }

  /** Otherwise a client that keeps renewing its lease would acquire the lock without knowing it. */
  @Test
  void closingTheServicesRemovesLockWaitersFromTheQueue() {
    try (EtcdPort port = new EtcdPort();
        RawCall _ = lock(port);
        RawCall _ = lock(port)) {
      Awaitility.await().until(() -> locks(port) == 2);

      port.closeServices();

      assertThat(locks(port)).isEqualTo(1);
    }
  }

  private static RawCall lock(EtcdPort port) {
    return RawCall.post(port.port(), "/v3/lock/lock", "{\"name\":\"TA==\"}");
  }

  private static long locks(EtcdPort port) {
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("L/"))
            .setRangeEnd(ByteString.copyFromUtf8("L0"))
            .build();
    MvccRequest.Read read =
        new MvccRequest.Read(
            LocalKeyspace.GROUP,
            Query.newBuilder().setRange(range).build(),
            Consistency.LINEARIZABLE,
            0,
            false);
    MvccAnswer answer = port.keyspace.execute(read, CallOptions.DEFAULT).join();
    return ((MvccAnswer.Read) answer).result().getRange().getResponse().getCount();
  }

  @Test
  void aWatchIsNotReadyWhileItsReaderDoesNotRead() throws InterruptedException {
    try (RawCall call = post("/v3/watch", "{}")) {
      ServerCallStreamObserver<WatchResponse> watch = watches.take();
      WatchResponse large = WatchResponse.newBuilder().setCancelReason("x".repeat(50_000)).build();
      int sent = 0;
      while (watch.isReady()) {
        watch.onNext(large);
        sent++;
      }
      for (int i = 0; i < sent; i++) {
        assertThat(call.next()).hasSizeGreaterThan(50_000);
      }
      assertThat(notices.take()).isEqualTo("watch ready");
      assertThat(watch.isReady()).isTrue();
    }
  }

  @Test
  void aCrossOriginWriteIsForbidden() {
    String head = " HTTP/1.1\r\nHost: localhost\r\nOrigin: http://evil.example\r\n";
    try (RawCall put =
        RawCall.send(etcd.port(), "POST /v3/kv/put" + head + "Content-Length: 2\r\n\r\n{}")) {
      assertThat(put.status()).isEqualTo(403);
      assertThat(put.next()).endsWith("\"code\":7}");
    }
  }

  private RawCall post(String path, String body) {
    return RawCall.post(etcd.port(), path, body);
  }

  private void await(String gauge, int value) {
    Awaitility.await(gauge).until(() -> etcd.registry.get(gauge).gauge().value() == value);
  }

  private final class Watches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
      ServerCallStreamObserver<WatchResponse> watch =
          (ServerCallStreamObserver<WatchResponse>) answers;
      watch.setOnCancelHandler(() -> notices.add("watch cancelled"));
      boolean[] started = {false};
      watch.setOnReadyHandler(() -> {
        if (started[0]) {
          notices.add("watch ready");
        }
        started[0] = true;
      });
      watches.add(watch);
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          if (request.getRequestUnionCase() != WatchRequest.RequestUnionCase.REQUESTUNION_NOT_SET) {
            notices.add(request.getRequestUnionCase().name());
          }
        }

        @Override
        public void onError(Throwable failure) {
          // The cancel handler reports this.
        }

        @Override
        public void onCompleted() {
          // A watch continues after the client half-closes.
        }
      };
    }
  }

  /** A stub lock service that never grants a lock. */
  private final class Locks extends LockGrpc.LockImplBase {
    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> answer) {
      ((ServerCallStreamObserver<LockResponse>) answer)
          .setOnCancelHandler(() -> notices.add("lock cancelled"));
      notices.add("lock wanted");
    }
  }

  private String page(String path) {
    try (RawCall call = RawCall.send(etcd.port(), "GET", path, "")) {
      return call.status() + " " + call.next().strip();
    }
  }

  @Test
  void probesTellAMissingLeaderFromAFullDisk() {
    assertThat(page("/readyz")).isEqualTo("200 ok");
    etcd.host.diskFull = true;
    assertThat(page("/health"))
        .isEqualTo("503 {\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}");

    etcd.keyspace.trouble(LocalKeyspace.Trouble.NO_LEADER);

    assertThat(page("/livez")).isEqualTo("200 ok");
    assertThat(page("/readyz")).startsWith("503");
    assertThat(page("/health?exclude=NOSPACE")).contains("NO LEADER");
    assertThat(page("/health?exclude=NOSPACE&serializable=true")).startsWith("200");
  }

  @Test
  void theOlderPrefixOfTheGatewayIsServed() {
    try (RawCall status = post("/v3beta/auth/status", "{}")) {
      assertThat(status.status()).isEqualTo(200);
    }
  }
}
