package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.fake.AnswerList;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.PutResponse;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, unit = TimeUnit.SECONDS)
final class EtcdClientTest {

  private final AtomicInteger connections = new AtomicInteger();
  private final AnswerList answers = new AnswerList();
  private Server server;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new FakeEtcd())
            .addTransportFilter(
                new ServerTransportFilter() {
                  @Override
                  public Attributes transportReady(Attributes attributes) {
                    connections.incrementAndGet();
                    return attributes;
                  }
                })
            .build()
            .start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    server.shutdownNow().awaitTermination();
  }

  @Test
  void theNamesAndNumbersOnTheWireAreEtcds() {
    assertThat(KVGrpc.getPutMethod().getFullMethodName()).isEqualTo("etcdserverpb.KV/Put");
    assertThat(KVGrpc.getRangeMethod().getFullMethodName()).isEqualTo("etcdserverpb.KV/Range");
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFromUtf8("v"))
            .build();
    assertThat(HexFormat.of().formatHex(put.toByteArray())).isEqualTo("0a016b120176");
  }

  @Test
  void aGetReturnsTheValueThatWasPut() throws IOException {
    try (Driver driver = driver(2, 1)) {
      driver.submit(0, new LoadOperation.Set(bytes("k"), bytes("v")));
      answers.await(driver, 1);
      driver.submit(1, new LoadOperation.Get(bytes("k"), bytes("v"), 1));
      answers.await(driver, 2);
    }
    assertThat(answers.succeeded).containsExactly(0, 1);
    assertThat(answers.failed).isEmpty();
  }

  @Test
  void aWrongOrMissingValueIsAMismatch() throws IOException {
    try (Driver driver = driver(3, 1)) {
      driver.submit(0, new LoadOperation.Set(bytes("k"), bytes("v")));
      answers.await(driver, 1);
      driver.submit(1, new LoadOperation.Get(bytes("k"), bytes("w"), 1));
      driver.submit(2, new LoadOperation.Get(bytes("absent"), bytes("v"), 1));
      answers.await(driver, 3);
    }
    assertThat(answers.failed).extracting("code").containsExactly("MISMATCH", "MISMATCH");
  }

  @Test
  void aConditionalWriteNeedsTheRevisionThatWasRead() throws IOException {
    try (Driver driver = driver(2, 1)) {
      driver.submit(0, new LoadOperation.SetIf(bytes("k"), bytes("v"), FakeEtcd.REVISION));
      answers.await(driver, 1);
      driver.submit(1, new LoadOperation.SetIf(bytes("k"), bytes("v"), 1));
      answers.await(driver, 2);
    }
    assertThat(answers.succeeded).containsExactly(0);
    assertThat(answers.failed).extracting("code").containsExactly("CONFLICT");
  }

  @Test
  void aScanSaysWhereTheNextOneBegins() throws IOException {
    try (Driver driver = driver(1, 1)) {
      driver.submit(0, new LoadOperation.Scan(bytes("list-"), 2, ""));
      answers.await(driver, 1);
      driver.submit(0, new LoadOperation.Scan(bytes("list-"), 9, answers.cursors.getFirst()));
      answers.await(driver, 2);
    }
    assertThat(answers.failed).isEmpty();
    assertThat(answers.cursors).containsExactly("list-2\0", null);
  }

  @Test
  void aGrpcErrorIsReportedWithItsStatusName() throws IOException {
    try (Driver driver = driver(1, 1)) {
      driver.submit(0, new LoadOperation.Set(bytes("refused"), bytes("v")));
      answers.await(driver, 1);
    }
    assertThat(answers.failed.getFirst().code()).isEqualTo("UNAVAILABLE");
    assertThat(answers.failed.getFirst().sample()).contains("no leader");
  }

  @Test
  void clientsShareAConnectionOrHaveEachTheirOwn() throws IOException {
    askOnEachConnection(3, 1);
    assertThat(connections).hasValue(1);
    askOnEachConnection(3, 3);
    assertThat(connections).hasValue(4);
  }

  private void askOnEachConnection(int count, int channels) throws IOException {
    AnswerList here = new AnswerList();
    try (Driver driver = driver(count, channels)) {
      for (int connection = 0; connection < count; connection++) {
        driver.submit(connection, new LoadOperation.Set(bytes("k"), bytes("v")));
      }
      here.await(driver, count);
    }
    assertThat(here.succeeded).hasSize(count);
  }

  private Driver driver(int count, int channels) throws IOException {
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort());
    return EtcdClient.drivers(address, channels > 1, Duration.ofSeconds(10)).open(count);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  /** A fake of etcd's KV service, backed by a map. */
  private static final class FakeEtcd extends KVGrpc.KVImplBase {
    static final long REVISION = 7;
    private static final List<String> LIST = List.of("list-1", "list-2", "list-3");
    private static final ByteString REFUSED = ByteString.copyFromUtf8("refused");
    private final Map<ByteString, ByteString> values = new ConcurrentHashMap<>();

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> answer) {
      if (request.getKey().equals(REFUSED)) {
        answer.onError(Status.UNAVAILABLE.withDescription("no leader").asException());
        return;
      }
      values.put(request.getKey(), request.getValue());
      answer.onNext(PutResponse.newBuilder().setHeader(header()).build());
      answer.onCompleted();
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
      RangeResponse.Builder response = RangeResponse.newBuilder().setHeader(header());
      List<String> listed =
          LIST.stream()
              .filter(key -> key.compareTo(request.getKey().toStringUtf8()) >= 0)
              .filter(key -> key.compareTo(request.getRangeEnd().toStringUtf8()) < 0)
              .toList();
      listed.stream()
          .limit(request.getLimit())
          .forEach(key -> response.addKvsBuilder().setKey(ByteString.copyFromUtf8(key)));
      response.setMore(listed.size() > response.getKvsCount());
      ByteString value = values.get(request.getKey());
      if (value != null) {
        response.addKvs(KeyValue.newBuilder().setKey(request.getKey()).setValue(value));
      }
      answer.onNext(response.build());
      answer.onCompleted();
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> answer) {
      boolean isMet = request.getCompare(0).getModRevision() == REVISION;
      answer.onNext(TxnResponse.newBuilder().setHeader(header()).setSucceeded(isMet).build());
      answer.onCompleted();
    }

    private static ResponseHeader header() {
      return ResponseHeader.newBuilder().setRevision(REVISION).build();
    }
  }
}
