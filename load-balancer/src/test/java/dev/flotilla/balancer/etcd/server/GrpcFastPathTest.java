package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.balancer.etcd.server.RawFrames.Answer;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a call gets the same response from the fast path as from the gRPC library. */
final class GrpcFastPathTest {
  /** A header that the gRPC library sends and the fast path does not. */
  private static final String BY_GRPC = "grpc-encoding";

  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final RangeRequest RANGE = RangeRequest.newBuilder().setKey(KEY).build();
  private static final byte[] GET = framed(RANGE);
  private static final byte[] PUT =
      framed(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build());

  private final EtcdPort etcd = new EtcdPort();
  private RawFrames client;

  @BeforeEach
  void connect() throws Exception {
    client = new RawFrames(etcd.port());
  }

  @AfterEach
  void stop() throws Exception {
    client.close();
    etcd.close();
  }

  @Test
  void aWholeCallIsAnsweredDirectlyAndOneInPartsByGrpc() throws Exception {
    call("Put", PUT, "grpc-timeout", "60000000u");
    Answer whole = call("Range", GET, "content-type", "application/grpc+proto");
    assertThat(whole.headers).containsEntry("grpc-status", "0").doesNotContainKey(BY_GRPC);
    assertThat(range(whole).getKvs(0).getValue()).isEqualTo(KEY);

    int twoFrames = client.headers("Range");
    client.data(twoFrames, GET, false);
    client.data(twoFrames, new byte[0], true);
    for (Answer parts : new Answer[] {client.await(twoFrames), inTwoReads("Range", GET)}) {
      assertThat(parts.headers).containsAllEntriesOf(whole.headers).containsKey(BY_GRPC);
      assertThat(range(parts)).isEqualTo(range(whole));
    }
    awaitInFlight(0);
  }

  @Test
  void callsMayInterleave() throws Exception {
    int first = client.headers("Put");
    int cancelled = client.headers("Put");
    int last = client.headers("Put");
    client.reset(cancelled);
    client.data(last, PUT, true);
    client.data(first, PUT, true);
    assertThat(client.await(first).headers).containsEntry("grpc-status", "0");
    assertThat(client.await(last).headers).containsEntry("grpc-status", "0");
    assertThat(range(call("Range", GET)).getKvs(0).getVersion()).isEqualTo(2);
    awaitInFlight(0);
  }

  @Test
  void errorsAreThoseOfGrpc() throws Exception {
    byte[] noKey = framed(PutRequest.getDefaultInstance());
    assertThat(call("Put", noKey).headers)
        .containsEntry("grpc-message", "etcdserver: key is not provided")
        .isEqualTo(inTwoReads("Put", noKey).headers);
    etcd.keyspace.trouble(Trouble.NO_LEADER);
    assertThat(call("Range", GET).headers)
        .containsEntry("grpc-status", "14")
        .isEqualTo(inTwoReads("Range", GET).headers);
    awaitInFlight(0);
  }

  @Test
  void wrongCallsWriteNothing() throws Exception {
    byte[] compressed = PUT.clone();
    compressed[0] = 1;
    byte[] twice = ByteBuffer.allocate(2 * PUT.length).put(PUT).put(PUT).array();
    byte[] notAMessage = {0, 0, 0, 0, 1, -1};
    for (byte[] data : new byte[][] {compressed, twice, notAMessage, Arrays.copyOf(PUT, 7), {}}) {
      assertThat(call("Put", data).headers).doesNotContainEntry("grpc-status", "0");
    }
    assertThat(call("Put", PUT, ":method", "GET").headers).containsEntry(":status", "405");
    assertThat(call("Put", PUT, "content-type", "a/b").headers).containsEntry(":status", "415");
    assertThat(call("Put", PUT, "grpc-encoding", "gzip").headers)
        .containsEntry("grpc-status", "12");
    assertThat(range(call("Range", GET)).getKvsList()).isEmpty();
    awaitInFlight(0);
  }

  @Test
  void aRangeOfSeveralKeysIsLeftToGrpc() throws Exception {
    byte[] prefix = framed(RANGE.toBuilder().setRangeEnd(ByteString.copyFromUtf8("l")).build());
    assertThat(call("Range", prefix).headers).containsKey(BY_GRPC);
  }

  @Test
  void aCallStopsCountingWhenItIsCancelledOrItsConnectionEnds() throws Exception {
    etcd.keyspace.trouble(Trouble.SILENT);
    int cancelled = client.headers("Put");
    client.data(cancelled, PUT, true);
    client.data(client.headers("Put"), PUT, true);
    client.send();
    awaitInFlight(2);
    client.reset(cancelled);
    client.send();
    awaitInFlight(1);
    client.close();
    awaitInFlight(0);

    etcd.keyspace.trouble(Trouble.NONE);
    client = new RawFrames(etcd.port());
    assertThat(call("Range", GET).headers).containsEntry("grpc-status", "0");
    awaitInFlight(0);
  }

  @Test
  void anAnswerCountsUntilItsClientHasTakenIt() throws Exception {
    ByteString value = ByteString.copyFrom(new byte[200_000]);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", etcd.port()).usePlaintext().build();
    try {
      KVGrpc.newBlockingStub(channel)
          .put(PutRequest.newBuilder().setKey(KEY).setValue(value).build());
    } finally {
      channel.shutdownNow();
    }
    int read = client.headers("Range");
    client.data(read, GET, true);
    client.awaitData(read);
    int cancelled = client.headers("Range");
    client.data(cancelled, GET, true);
    client.awaitServer();
    awaitInFlight(2);

    client.reset(cancelled);
    client.allow(read, value.size());

    assertThat(range(client.await(read)).getKvs(0).getValue()).isEqualTo(value);
    awaitInFlight(0);
    assertThat(etcd.registry.get("flotilla_balancer_memory_bytes").gauge().value()).isZero();
  }

  @Test
  void aCallWhoseTimeoutHasPassedGetsDeadlineExceeded() throws Exception {
    etcd.keyspace.trouble(Trouble.NO_LEADER);

    assertThat(call("Range", GET, "grpc-timeout", "1n").headers).containsEntry("grpc-status", "4");
    assertThat(call("Put", PUT, "grpc-timeout", "1n").headers).containsEntry("grpc-status", "4");
    assertThat(call("Put", PUT, "grpc-timeout", "1H").headers).containsEntry("grpc-status", "14");
    awaitInFlight(0);
  }

  @Test
  void aCallThatGrpcReadsGetsDeadlineExceededToo() throws Exception {
    etcd.keyspace.trouble(Trouble.SILENT);
    byte[] prefix = framed(RANGE.toBuilder().setRangeEnd(ByteString.copyFromUtf8("l")).build());

    for (String timeout : List.of("0n", "1n", "20m")) {
      assertThat(call("Range", prefix, "grpc-timeout", timeout).headers)
          .containsEntry("grpc-status", "4");
    }
    assertThat(client.await(client.headers("Put", "grpc-timeout", "1m")).headers)
        .as("without its request")
        .containsEntry("grpc-status", "4");
    awaitInFlight(0);
    etcd.keyspace.trouble(Trouble.NONE);
    assertThat(call("Range", prefix, "grpc-timeout", "1M").headers)
        .containsEntry("grpc-status", "0");
  }

  @Test
  void aStreamThatIsAnsweringGetsDeadlineExceededToo() throws Exception {
    byte[] watchOfK = {0, 0, 0, 0, 5, 0x0a, 3, 0x0a, 1, 'k'};
    int watch = client.headers("", ":path", "/etcdserverpb.Watch/Watch", "grpc-timeout", "1S");
    client.data(watch, watchOfK, false);
    assertThat(client.await(watch).headers).containsEntry("grpc-status", "4");
    assertThat(call("Range", GET).headers).containsEntry("grpc-status", "0");
    awaitInFlight(0);
  }

  @Test
  void aCallInJsonGetsDeadlineExceededToo() {
    etcd.keyspace.trouble(Trouble.SILENT);
    String request =
        "POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nGrpc-Timeout: 1m\r\n"
            + "Content-Length: 14\r\n\r\n{\"key\":\"aw==\"}";

    try (RawCall call = RawCall.send(etcd.port(), request)) {
      assertThat(call.status()).isEqualTo(504);
      assertThat(call.next()).contains("\"code\":4");
    }
    awaitInFlight(0);
  }

  private Answer call(String method, byte[] data, String... headers) throws Exception {
    int stream = client.headers(method, headers);
    client.data(stream, data, true);
    return client.await(stream);
  }

  private Answer inTwoReads(String method, byte[] data) throws Exception {
    int stream = client.headers(method);
    client.awaitServer();
    client.data(stream, data, true);
    return client.await(stream);
  }

  private void awaitInFlight(int calls) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .atMost(Duration.ofMinutes(1))
        .until(() -> etcd.registry.get("flotilla_balancer_in_flight").gauge().value() == calls);
  }

  private static byte[] framed(MessageLite message) {
    byte[] bytes = message.toByteArray();
    return ByteBuffer.allocate(5 + bytes.length)
        .put((byte) 0)
        .putInt(bytes.length)
        .put(bytes)
        .array();
  }

  private static RangeResponse range(Answer answer) throws Exception {
    return RangeResponse.parseFrom(ByteBuffer.wrap(answer.data.toByteArray()).position(5));
  }
}
