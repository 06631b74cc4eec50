package dev.flotilla.system.memory;

import static dev.flotilla.testing.RespSocket.command;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.system.memory.Receivers.Subscription;
import dev.flotilla.system.memory.SizedCluster.Port;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** On a balancer with 1 GiB of memory, thousands of receivers that keep reading miss nothing. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class FanOutIT {
  /** No protocol's framing has this letter in its text, and Base64 encodes it as another one. */
  private static final char MARKER = 'U';

  private static final char MARKER_IN_BASE64 = 'V';
  private static final String VALUE = String.valueOf(MARKER).repeat(1_000_000);
  private static final int RECEIVERS = 5_000;

  /** The watches on each connection. The etcd port accepts at most 4,096 connections. */
  private static final int ETCD_WATCHES = 2;

  private static final int BURST_CHANGES = 1_000;
  private static final int BURST_RECEIVERS = 2_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path temp;

  private static SizedCluster cluster;

  private interface Sender {
    void send() throws IOException;
  }

  @BeforeAll
  static void start() throws IOException {
    cluster = SizedCluster.start(temp, 1_024);
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void prepare(TestInfo test) throws IOException {
    SizedCluster.assumeSelected(test);
    cluster.restartBalancerIfBroken();
  }

  @Test
  void aLargeValueReachesAllHttpWatchers() throws IOException {
    deliverValue(httpWatch("http"), () -> send(Port.HTTP, Http.put("http", VALUE)));
  }

  @Test
  void aLargeValueReachesAllJavaWatchers() throws IOException {
    String watch;
    try (FlotillaClient client = cluster.javaClient()) {
      watch = Http.exchangeWatch("java", client.watch("java").position());
    }
    deliverValue(
        new Subscription(Port.HTTP, watch, " 200 "),
        () -> send(Port.HTTP, Http.put("java", VALUE)));
  }

  @Test
  void aLargeValueReachesAllEtcdGrpcWatchers() throws IOException {
    String watch = Grpc.watch("grpc", ETCD_WATCHES);
    WatchResponse last =
        WatchResponse.newBuilder().setWatchId(ETCD_WATCHES - 1).setCreated(true).build();
    deliver(
        new Subscription(Port.ETCD, watch, Grpc.encode(last), Grpc.SIGN_OF_LIFE),
        RECEIVERS / ETCD_WATCHES,
        () -> send(Port.ETCD, Http.etcdPut("grpc", VALUE)),
        MARKER,
        ETCD_WATCHES * VALUE.length());
  }

  @Test
  void aLargeValueReachesAllEtcdJsonWatchers() throws IOException {
    String last = "\"watch_id\":\"%s\"".formatted(ETCD_WATCHES - 1);
    deliver(
        new Subscription(Port.ETCD, Http.etcdWatch("json", ETCD_WATCHES), last),
        RECEIVERS / ETCD_WATCHES,
        () -> send(Port.ETCD, Http.etcdPut("json", VALUE)),
        MARKER_IN_BASE64,
        ETCD_WATCHES * (VALUE.length() / 3 * 4));
  }

  @Test
  void aLargeValueReachesAllSubscribers() throws IOException {
    deliverValue(
        subscribe("large"), () -> pipeline(1, _ -> command("PUBLISH", "large", VALUE), ":"));
  }

  @Test
  void aBurstReachesAllHttpWatchers() throws IOException {
    deliverBurst(httpWatch("redis/0/watched:"), i -> set("watched:" + i), "+OK");
  }

  @Test
  void aBurstReachesAllSubscribers() throws IOException {
    deliverBurst(
        subscribe("burst"), i -> command("PUBLISH", "burst", "message " + i + MARKER), ":");
  }

  @Test
  void aBurstReachesAllTrackingClients() throws IOException {
    String track =
        command("HELLO", "3") + command("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "tracked:");
    deliverBurst(new Subscription(Port.REDIS, track, "+OK"), i -> set("tracked:" + i), "+OK");
  }

  private static Subscription httpWatch(String prefix) {
    return new Subscription(
        Port.HTTP, Http.get("/v1/kv:watch?prefix=" + prefix), "event: position");
  }

  private static Subscription subscribe(String channel) {
    return new Subscription(Port.REDIS, command("SUBSCRIBE", channel), ":1\r\n");
  }

  /** The marker is in the key, because an invalidation has no value. */
  private static String set(String key) {
    return command("SET", key + MARKER, "small");
  }

  private static void send(Port port, String request) throws IOException {
    try (RespSocket socket = cluster.connect(port)) {
      new Http(socket.write(request)).body();
    }
  }

  private static void pipeline(int count, IntFunction<String> command, String reply)
      throws IOException {
    try (RespSocket socket = cluster.connect(Port.REDIS)) {
      socket.write(IntStream.range(0, count).mapToObj(command).collect(Collectors.joining()));
      for (int i = 0; i < count; i++) {
        Resp.expect(socket, reply);
      }
    }
  }

  private static void deliverValue(Subscription subscription, Sender sender) throws IOException {
    deliver(subscription, RECEIVERS, sender, MARKER, VALUE.length());
  }

  private static void deliverBurst(
      Subscription subscription, IntFunction<String> change, String reply) throws IOException {
    Sender sender = () -> pipeline(BURST_CHANGES, change, reply);
    deliver(subscription, BURST_RECEIVERS, sender, MARKER, BURST_CHANGES);
  }

  private static void deliver(
      Subscription subscription, int count, Sender sender, char marker, int times)
      throws IOException {
    try (Receivers receivers = new Receivers(subscription)) {
      receivers.open(cluster, count);
      // The receivers must read while the sender waits for its reply.
      FutureTask<Boolean> sent =
          new FutureTask<>(() -> {
            sender.send();
            return true;
          });
      Thread.startVirtualThread(sent);
      Assertions.assertAll(
          () -> receivers.expect(marker, times), sent::get, cluster::assertBalancerSurvived);
    }
  }
}
