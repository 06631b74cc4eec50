package dev.flotilla.system.memory;

import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.system.memory.SizedCluster.Port;
import dev.flotilla.testing.RespSocket;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A well-behaved application that writes a small value and reads it back, on every port. */
final class Bystander implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String KEY = "bystander";

  private final SizedCluster cluster;
  private final ManagedChannel etcd;
  private final List<Thread> threads = new ArrayList<>();
  private final Map<Port, List<Long>> millis = new EnumMap<>(Port.class);
  private final List<String> errors = new CopyOnWriteArrayList<>();
  private volatile boolean running = true;

  private interface Request {
    void send(String value) throws IOException;
  }

  Bystander(SizedCluster cluster) {
    this.cluster = cluster;
    etcd =
        ManagedChannelBuilder.forAddress("127.0.0.1", cluster.address(Port.ETCD).getPort())
            .usePlaintext()
            .disableRetry()
            .build();
    for (Port port : Port.values()) {
      millis.put(port, new ArrayList<>());
      threads.add(Thread.ofPlatform().daemon().unstarted(() -> run(port)));
    }
    threads.forEach(Thread::start);
  }

  private void run(Port port) {
    while (running && cluster.balancer().isAlive()) {
      try {
        switch (port) {
          case HTTP -> useHttp();
          case REDIS -> useRedis();
          case ETCD -> useEtcd();
        }
      } catch (IOException | RuntimeException | AssertionError e) {
        errors.add(port + ": " + e);
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  private void useHttp() throws IOException {
    try (RespSocket socket = connect(Port.HTTP)) {
      repeat(
          Port.HTTP,
          value -> new Http(socket.write(Http.put(KEY, value))).body(),
          value ->
              assertThat(new Http(socket.write(Http.get("/v1/kv/" + KEY))).body())
                  .isEqualTo(value));
    }
  }

  private void useRedis() throws IOException {
    try (RespSocket socket = connect(Port.REDIS)) {
      repeat(
          Port.REDIS,
          value -> Resp.expect(socket.write(command("SET", KEY, value)), "+OK"),
          value -> Resp.expect(socket.write(command("GET", KEY)), Values.bulk(value)));
    }
  }

  private void useEtcd() throws IOException {
    ByteString key = ByteString.copyFromUtf8(KEY);
    RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key);
    repeat(
        Port.ETCD,
        value -> kv().put(put.setValue(ByteString.copyFromUtf8(value)).build()),
        value -> assertThat(kv().range(get).getKvs(0).getValue().toStringUtf8()).isEqualTo(value));
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(etcd).withDeadlineAfter(TIMEOUT);
  }

  private RespSocket connect(Port port) throws IOException {
    RespSocket connection = cluster.connect(port);
    connection.socket().setSoTimeout((int) TIMEOUT.toMillis());
    return connection;
  }

  private void repeat(Port port, Request write, Request read) throws IOException {
    List<Long> latencies = millis.get(port);
    while (running) {
      String value = "value" + latencies.size();
      for (Request request : List.of(write, read)) {
        long start = System.nanoTime();
        try {
          request.send(value);
        } finally {
          latencies.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        }
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  List<String> errors() {
    return errors;
  }

  /** Describes the latencies. The bystander must have been closed. */
  String figures() {
    StringBuilder text = new StringBuilder();
    millis.forEach((port, latencies) -> {
      List<Long> sorted = latencies.stream().sorted().toList();
      if (!sorted.isEmpty()) {
        text.append(
            "bystander on %s: %s requests, p99 %s ms, maximum %s ms%n"
                .formatted(
                    port, sorted.size(), sorted.get(sorted.size() * 99 / 100), sorted.getLast()));
      }
    });
    return text.toString();
  }

  @Override
  public void close() throws InterruptedException {
    running = false;
    for (Thread thread : threads) {
      thread.join();
    }
    etcd.shutdownNow();
  }
}
