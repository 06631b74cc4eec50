package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.flotilla.common.text.Durations;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how HAProxy reacts to the health check responses of two fake balancers. */
final class HaProxyRecipeIT {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final int CLOSED = -1;
  private static final int NO_ANSWER = 0;

  @TempDir private Path directory;

  @Test
  void aBalancerThatIsCutOffLosesItsClientsToAnother() throws IOException {
    try (StandIn cutOff = new StandIn('c', 200);
        StandIn other = new StandIn('o', 200);
        HaProxy proxy =
            new HaProxy(
                directory,
                List.of(cutOff.redis.getLocalPort(), other.redis.getLocalPort()),
                List.of(cutOff.probe(), other.probe()));
        Socket ofCutOff = connectTo(proxy, 'c');
        Socket ofOther = connectTo(proxy, 'o')) {
      cutOff.reach = 503;

      assertThat(ofCutOff.getInputStream().read()).isEqualTo(CLOSED);
      Awaitility.await().atMost(RedisCluster.PATIENCE).until(() -> other.probes.get() > 3);
      assertThat(ask(ofOther)).isEqualTo('o');
      for (int i = 0; i < 4; i++) {
        try (Socket next = connect(proxy)) {
          assertThat(ask(next)).isEqualTo('o');
        }
      }
      cutOff.reach = 200;
      connectTo(proxy, 'c').close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBalancerThatIsSilentOrReachesOnlyAMinorityLosesItsClients(boolean isSilent)
      throws IOException {
    try (StandIn failing = new StandIn('s', 200);
        StandIn other = new StandIn('o', 200);
        HaProxy proxy =
            new HaProxy(
                directory,
                List.of(failing.redis.getLocalPort(), other.redis.getLocalPort()),
                List.of(failing.probe(), other.probe()));
        Socket client = connectTo(proxy, 's')) {
      failing.reach = isSilent ? NO_ANSWER : 200;
      failing.body = "{\"reaches\":true,\"minority\":true}";

      assertThat(client.getInputStream().read()).isEqualTo(CLOSED);
      try (Socket next = connect(proxy)) {
        assertThat(ask(next)).isEqualTo('o');
      }
    }
  }

  @Test
  void theProbesGiveUpAfterThreeToFourSecondsAsTheManualSays() throws IOException {
    int probes = Integer.parseInt(setting("fall"));
    long failing = probes * millis("timeout check") + (probes - 1) * millis("fastinter");

    assertThat(failing).isGreaterThan(3_000).isLessThan(4_000 - millis("inter"));
  }

  private static long millis(String name) throws IOException {
    return Durations.parse(setting(name)).toMillis();
  }

  private static String setting(String name) throws IOException {
    return Pattern.compile(" " + name + " (\\d\\w*)")
        .matcher(Files.readString(Checkout.ROOT.resolve("deploy/haproxy/haproxy.cfg")))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  private static Socket connect(HaProxy proxy) throws IOException {
    Socket socket = new Socket(LOOPBACK, proxy.port());
    socket.setSoTimeout(30_000);
    return socket;
  }

  private static Socket connectTo(HaProxy proxy, char name) {
    return Awaitility.await("HAProxy uses " + name)
        .atMost(RedisCluster.PATIENCE)
        .until(
            () -> {
              Socket socket = connect(proxy);
              if (ask(socket) != name) {
                socket.close();
              }
              return socket;
            },
            socket -> !socket.isClosed());
  }

  private static int ask(Socket socket) throws IOException {
    socket.getOutputStream().write('?');
    return socket.getInputStream().read();
  }

  /**
   * A fake balancer with a configurable {@code /reachz} response. Its Redis port replies to each
   * byte with the balancer's name.
   */
  private static final class StandIn implements AutoCloseable {
    final ServerSocket redis = new ServerSocket(0, 50, LOOPBACK);
    final AtomicInteger probes = new AtomicInteger();
    volatile int reach;
    volatile String body = "{}";
    private final HttpServer http = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);

    StandIn(char name, int reach) throws IOException {
      this.reach = reach;
      http.createContext(
          "/",
          exchange -> {
            int status = this.reach;
            if (status == NO_ANSWER) {
              return;
            }
            boolean isReach = exchange.getRequestURI().getPath().equals("/reachz");
            exchange.sendResponseHeaders(isReach ? status : 200, 0);
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            exchange.close();
            probes.incrementAndGet();
          });
      http.start();
      Thread.startVirtualThread(() -> accept(name));
    }

    private void accept(char name) {
      try {
        while (true) {
          Socket client = redis.accept();
          Thread.startVirtualThread(() -> answer(client, name));
        }
      } catch (IOException closed) {
        // The test is over.
      }
    }

    private static void answer(Socket client, char name) {
      try (client) {
        while (client.getInputStream().read() != CLOSED) {
          client.getOutputStream().write(name);
        }
      } catch (IOException reset) {
        // HAProxy has ended the connection.
      }
    }

    String probe() {
      return "127.0.0.1:" + http.getAddress().getPort();
    }

    @Override
    public void close() throws IOException {
      http.stop(0);
      redis.close();
    }
  }
}
