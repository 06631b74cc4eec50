package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.PutResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Calls of gRPC wait while the memory for requests is in use, or their group is busy. */
final class PatientCallsTest {
  private static final AdmissionLimits LIMITS =
      new AdmissionLimits(64, 1 << 20, MemoryPlan.forHeap(384 << 20), Duration.ofMinutes(1));

  private final EtcdPort port = new EtcdPort(new AccessControl(AccessSource.OPEN, null), LIMITS);
  private final MemoryPool pool = port.gate.memory();
  private final Reservation others = fill(Account.REQUESTS);
  private final ManagedChannel channel =
      NettyChannelBuilder.forAddress("127.0.0.1", port.port())
          .usePlaintext()
          .directExecutor()
          .build();

  @AfterEach
  void close() {
    channel.shutdownNow();
    port.close();
  }

  @ParameterizedTest
  @CsvSource({"10000, 100", "100, 20000", "1000, 33000", "200, 100000", "20, 1000000"})
  void concurrentPutsGetNoError(int count, int valueBytes) throws Exception {
    port.keyspace.trouble(Trouble.SILENT);
    List<Future<PutResponse>> puts = Stream.generate(() -> put(valueBytes)).limit(count).toList();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> inFlight() == count || puts.stream().anyMatch(Future::isDone));
    assertThat(pool.usedBytes(Account.OPERATIONS)).isLessThan(count * (64L << 10));

    others.close();
    port.keyspace.trouble(Trouble.NONE);

    for (Future<PutResponse> put : puts) {
      put.get();
    }
    await().until(() -> port.gate.memoryBytes() + pool.usedBytes(Account.OPERATIONS) == 0);
  }

  @Test
  void aSmallCallOvertakesWaitingOnesWhichHoldNothingOnceCancelled() throws Exception {
    List<Future<PutResponse>> large = Stream.generate(() -> put(50_000)).limit(200).toList();

    put(100).get();

    assertThat(large).allMatch(put -> put.cancel(true));
    await().until(() -> inFlight() == 0 && pool.usedBytes(Account.OPERATIONS) == 0);
  }

  @Test
  void aCallIsRefusedIfThereIsNoMemoryEvenToWait() {
    fill(Account.OPERATIONS);

    assertThatThrownBy(put(100_000)::get).hasMessageContaining("too many requests");
  }

  @Test
  void aRequestWithASplitPrefixWaitsToo() throws Exception {
    byte[] request = request(20_000).toByteArray();
    byte[] message =
        ByteBuffer.allocate(5 + request.length)
            .put((byte) 0)
            .putInt(request.length)
            .put(request)
            .array();
    try (RawFrames client = new RawFrames(port.port())) {
      int stream = client.headers("Put");
      client.data(stream, Arrays.copyOf(message, 2), false);
      client.data(stream, Arrays.copyOfRange(message, 2, 10_000), false);
      client.data(stream, Arrays.copyOfRange(message, 10_000, message.length), true);
      client.awaitServer();

      others.close();

      assertThat(client.await(stream).headers).containsEntry("grpc-status", "0");
    }
  }

  @Test
  @Tag("slow")
  void aSenderThatStallsLosesItsMemory() throws Exception {
    others.close();
    try (RawFrames client = new RawFrames(port.port())) {
      int stream = client.headers("Put");
      client.data(stream, ByteBuffer.allocate(5).putInt(1, 1 << 20).array(), false);

      assertThat(client.await(stream).headers)
          .containsEntry("grpc-message", "the request arrived too slowly");
      await().until(() -> port.gate.memoryBytes() == 0);
    }
  }

  private Reservation fill(Account account) {
    Reservation all = pool.open(account);
    all.resize(all.available());
    return all;
  }

  private int inFlight() {
    return (int) port.registry.get("flotilla_balancer_in_flight").gauge().value();
  }

  private Future<PutResponse> put(int valueBytes) {
    return KVGrpc.newFutureStub(channel).put(request(valueBytes));
  }

  private static PutRequest request(int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .build();
  }
}
