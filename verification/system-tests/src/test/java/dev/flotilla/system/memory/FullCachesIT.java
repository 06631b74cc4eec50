package dev.flotilla.system.memory;

import static dev.flotilla.system.memory.Values.MEBIBYTE;
import static dev.flotilla.system.memory.Values.bulk;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.system.memory.SizedCluster.Port;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * What {@code docs/reference/limits.md} promises for 1 GiB of memory holds with full caches. Each
 * test fills them again, because they give way to large commands.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class FullCachesIT {
  private static final String VALUE = Values.letters("value", MEBIBYTE);
  private static final int KEYS_PER_COMMAND = 2_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path temp;

  private static SizedCluster cluster;
  private static CacheFiller caches;

  private final List<RespSocket> sockets = new ArrayList<>();

  @BeforeAll
  static void start() throws IOException {
    cluster = SizedCluster.start(temp, 1_024);
    caches = new CacheFiller(cluster);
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

  @AfterEach
  void theBalancerHasSurvived() throws IOException {
    caches.close();
    for (RespSocket socket : sockets) {
      socket.close();
    }
    // A test that was skipped has no connections.
    if (!sockets.isEmpty()) {
      cluster.assertBalancerSurvived();
    }
  }

  private RespSocket connect(Port port) throws IOException {
    sockets.add(cluster.connect(port, sockets.size(), new Socket()));
    // A large command may run for five minutes.
    sockets.getLast().socket().setSoTimeout((int) TimeUnit.MINUTES.toMillis(5));
    return sockets.getLast();
  }

  @Test
  void aCommandWrites64MiB() throws IOException {
    int values = 64;
    RespSocket socket = connect(Port.REDIS);
    caches.fill();

    socket.write(Resp.command("MSET", 0, values, i -> Stream.of("written:" + i, VALUE)));

    Resp.expect(socket, "+OK");
    for (int i = 0; i < values; i++) {
      Resp.expect(socket.write(command("GET", "written:" + i)), bulk(VALUE));
    }
  }

  @Test
  void aCommandDeletes200000Keys() throws IOException {
    int keys = 200_000;
    RespSocket socket = connect(Port.REDIS);
    for (int first = 0; first < keys; first += KEYS_PER_COMMAND) {
      socket.write(
          Resp.command("MSET", first, first + KEYS_PER_COMMAND, i -> Stream.of("d" + i, "1")));
      Resp.expect(socket, "+OK");
    }
    caches.fill();

    socket.write(Resp.command("DEL", 0, keys, i -> Stream.of("d" + i)));

    assertThat(socket.read()).isEqualTo(":" + keys);
  }

  @Test
  void aCommandReturns100MBOfLongElements() throws IOException {
    int elements = 100;
    String element = Values.letters("element", 1_000_000);
    RespSocket socket = connect(Port.REDIS);
    for (int i = 0; i < elements; i++) {
      Resp.expect(socket.write(command("RPUSH", "long", element)), ":");
    }
    caches.fill();

    socket.write(command("LRANGE", "long", "0", "-1"));

    Resp.expect(socket, "*" + elements + (" " + bulk(element)).repeat(elements));
  }

  /** The commands overwrite one key, because a MULTI may write less than it may send. */
  @Test
  void aMultiHasNearly123MiB() throws IOException {
    int commands = 122;
    RespSocket socket = connect(Port.REDIS);
    caches.fill();

    Resp.expect(socket.write(command("MULTI")), "+OK");
    for (int i = 0; i < commands; i++) {
      Resp.expect(socket.write(command("SET", "queued", VALUE)), "+QUEUED");
    }

    Resp.expect(socket.write(command("EXEC")), "*" + commands + " +OK".repeat(commands));
  }

  @Test
  void aConnectionWatches500000Keys() throws IOException {
    int keys = 500_000;
    int batch = 10_000;
    RespSocket socket = connect(Port.REDIS);
    caches.fill();

    for (int first = 0; first < keys; first += batch) {
      socket.write(Resp.command("WATCH", first, first + batch, i -> Stream.of("w" + i)));
      Resp.expect(socket, "+OK");
    }
  }

  @Test
  void aPipelineRunsWithNearly32MiBOfUnreadReplies() throws IOException {
    int replies = 31;
    RespSocket socket = connect(Port.REDIS);
    RespSocket observer = connect(Port.REDIS);
    Resp.expect(socket.write(command("SET", "unread", VALUE)), "+OK");
    caches.fill();

    socket.write(command("GET", "unread").repeat(replies) + command("SET", "last", "1"));

    Awaitility.await("the pipeline's last command")
        .atMost(SizedCluster.TIMEOUT)
        .until(() -> observer.call("EXISTS last").equals(":1"));
    for (int i = 0; i < replies; i++) {
      Resp.expect(socket, bulk(VALUE));
    }
  }

  /** A connection may have a quarter of the limit. */
  @Test
  void subscriptionsTakeNearly64MiB() throws IOException {
    int connections = 4;
    int nameBytes = 64;
    int overheadBytes = 256;
    int batches = 16 * MEBIBYTE / (nameBytes + overheadBytes) / KEYS_PER_COMMAND;
    String name = "%0" + nameBytes + "d";
    RespSocket publisher = connect(Port.REDIS);
    caches.fill();

    for (int connection = 0; connection < connections; connection++) {
      RespSocket subscriber = connect(Port.REDIS);
      int start = connection * batches * KEYS_PER_COMMAND;
      for (int batch = 0; batch < batches; batch++) {
        int first = start + batch * KEYS_PER_COMMAND;
        subscriber.write(
            Resp.command(
                "SUBSCRIBE", first, first + KEYS_PER_COMMAND, i -> Stream.of(name.formatted(i))));
        for (int i = 0; i < KEYS_PER_COMMAND; i++) {
          Resp.expect(subscriber, "*3 $9 subscribe");
        }
      }
      String channel = name.formatted(start);
      Resp.expect(publisher.write(command("PUBLISH", channel, "hello")), ":");
      Resp.expect(subscriber, "*3 $7 message " + bulk(channel) + " $5 hello");
    }
  }

  @Test
  void anEtcdRangeHasNearlyAQuarterOfTheHeap() throws IOException {
    int values = 90;
    RespSocket writer = connect(Port.ETCD);
    for (int i = 0; i < values; i++) {
      new Http(writer.write(Http.etcdPut("range/" + i, VALUE))).body();
    }
    caches.fill();

    Grpc call = new Grpc(connect(Port.ETCD).write(Grpc.range("range/")));

    RangeResponse range = RangeResponse.parseFrom(call.nextMessage());
    assertThat(range.getKvsCount()).isEqualTo(values);
    range.getKvsList().forEach(kv -> Values.assertIntact(kv.getValue().toStringUtf8(), VALUE));
  }
}
