package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.testing.RespSocket;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.SslOptions;
import io.lettuce.core.api.sync.RedisCommands;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * Real client libraries connect to two balancers through the documented HAProxy setup, with TLS and
 * a token.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class RedisLibrariesIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path temp;

  private static RedisCluster cluster;
  private static HaProxy proxy;
  private static Path authority;

  /** The token of the user ann, who may access the keys {@code shop:*} of database 0. */
  private static String token;

  @BeforeAll
  static void start() throws IOException {
    cluster = RedisCluster.start(RedisCluster.describe(temp, 1).tls(true));
    authority = cluster.config().security().tls().authorities();
    cluster.run("access", "grant", "shop", "--read", "redis/0/shop:", "--write", "redis/0/shop:");
    String added = cluster.run("access", "add-user", "ann", "--role", "shop", "--output=json");
    token = JsonMapper.shared().readTree(added).path("token").asString();
    for (int port : List.of(cluster.port(0), cluster.port(1))) {
      Awaitility.await("the balancer knows the token")
          .atMost(RedisCluster.PATIENCE)
          .untilAsserted(() -> logIn(port).close());
    }
    proxy = new HaProxy(cluster);
  }

  @AfterAll
  static void stop() {
    if (proxy != null) {
      proxy.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  private static RespSocket logIn(int port) throws IOException {
    RespSocket socket = new RespSocket(SuiteSecurity.socket(SuiteSecurity.Party.USER), port);
    assertThat(socket.call("AUTH ann " + token)).isEqualTo("+OK");
    return socket;
  }

  @Test
  @Order(1)
  void redisPy() {
    assertThat(
            HostTools.run(RedisLibraries.python("with_token.py", proxy.port(), authority, token)))
        .matches(
            """
            set: True
            watch: \\[True]
            script: 42
            named user: 42
            other key: NoPermissionError .*
            wrong token: \\w+Error .*invalid username-password pair.*
            no token: AuthenticationError Authentication required.
            """);
  }

  @Test
  @Order(2)
  void ioredis() {
    assertThat(HostTools.run(RedisLibraries.node("with-token.cjs", proxy.port(), authority, token)))
        .matches(
            """
            set: OK
            multi: \\[\\[null,40]]
            script: 42
            named user: 42
            other key: NOPERM .*
            wrong token: WRONGPASS .*
            no token: NOAUTH .*
            """);
  }

  @Test
  @Order(3)
  void lettuce() {
    try (RedisClient client = RedisClient.create()) {
      SslOptions tls = SslOptions.builder().trustManager(authority.toFile()).build();
      client.setOptions(ClientOptions.builder().sslOptions(tls).build());
      RedisCommands<String, String> shop = client.connect(uri(token + "@")).sync();
      assertThat(shop.set("shop:java", "20", SetArgs.Builder.ex(600))).isEqualTo("OK");
      shop.watch("shop:java");
      shop.multi();
      shop.incrby("shop:java", 20);
      assertThat(shop.exec()).containsExactly(40L);
      String addTwo = shop.scriptLoad("return redis.call('incrby', KEYS[1], 2)");
      // HAProxy takes the next connection to the other balancer.
      RedisCommands<String, String> ann = client.connect(uri("ann:" + token + "@")).sync();
      assertThat(ann.<Long>evalsha(addTwo, ScriptOutputType.INTEGER, "shop:java")).isEqualTo(42);

      assertThatThrownBy(() -> shop.get("bank:1")).hasMessageStartingWith("NOPERM");
      assertThatThrownBy(
              () -> shop.eval("return redis.call('get', 'bank:1')", ScriptOutputType.VALUE))
          .hasMessageStartingWith("NOPERM");
      assertThatThrownBy(() -> client.connect(uri(token + "x@")))
          .rootCause()
          .hasMessageStartingWith("WRONGPASS");
      assertThatThrownBy(() -> client.connect(uri("")).sync().get("shop:java"))
          .hasStackTraceContaining("NOAUTH");
    }
  }

  private static RedisURI uri(String login) {
    return RedisURI.create("rediss://" + login + "localhost:" + proxy.port());
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  @Order(3)
  void aPipelineThatEndsWithItsInputGetsEveryReply(boolean throughProxy, boolean tellsTls)
      throws IOException {
    String list = "shop:half-closed:" + throughProxy + tellsTls;
    try (Socket plain = new Socket("127.0.0.1", throughProxy ? proxy.port() : cluster.port(0));
        Socket tls =
            trustingCluster()
                .getSocketFactory()
                .createSocket(plain, "localhost", plain.getPort(), false)) {
      String pipeline =
          RespSocket.command("AUTH", "ann", token)
              + RespSocket.command("RPUSH", list, "x").repeat(1_000);
      tls.setSoTimeout((int) RedisCluster.PATIENCE.toMillis());
      tls.getOutputStream().write(pipeline.getBytes(StandardCharsets.US_ASCII));
      if (tellsTls) {
        tls.shutdownOutput();
      }
      if (!plain.isOutputShutdown()) {
        plain.shutdownOutput();
      }
      String replies = new String(tls.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
      assertThat(replies.lines()).hasSize(1_001).endsWith(":1000");
    }
  }

  private static SSLContext trustingCluster() throws IOException {
    SslContextBuilder builder =
        SslContextBuilder.forClient().sslProvider(SslProvider.JDK).trustManager(authority.toFile());
    return ((JdkSslContext) builder.build()).context();
  }

  /** Returns the port of the balancer that serves the connection. */
  private static int portOf(RespSocket socket) throws IOException {
    return Integer.parseInt(socket.call("INFO server").replaceAll("(?s).*tcp_port:(\\d+).*", "$1"));
  }

  @Test
  @Order(4)
  void theWaitersOfAHungBalancerAreDisconnectedAndTheOthersStay() throws IOException {
    try (RespSocket one = logIn(proxy.port());
        RespSocket other = logIn(proxy.port())) {
      assertThat(List.of(portOf(one), portOf(other)))
          .containsExactlyInAnyOrder(cluster.port(0), cluster.port(1));
      int remaining = portOf(other);
      ServerProcess hung = cluster.balancers().get(remaining == cluster.port(0) ? 1 : 0);
      one.write(RespSocket.command("BLPOP", "shop:never", "0"));
      other.write(RespSocket.command("BLPOP", "shop:jobs", "0"));

      hung.signal("STOP");
      assertThat(one.read()).isEqualTo(RespSocket.CLOSED);
      try (RespSocket next = logIn(proxy.port());
          RespSocket last = logIn(proxy.port())) {
        assertThat(List.of(portOf(next), portOf(last))).containsOnly(remaining);
        assertThat(last.call("RPUSH shop:jobs mail")).isEqualTo(":1");
      }
      assertThat(other.read()).isEqualTo("*2 $9 shop:jobs $4 mail");
      hung.kill();
      cluster.bringBack();
    }
  }

  @Test
  @Order(5)
  void noNewConnectionFailsWhenABalancerIsKilled() throws IOException {
    int dead;
    try (RespSocket before = logIn(proxy.port())) {
      dead = portOf(before) == cluster.port(0) ? 0 : 1;
    }
    Awaitility.await("HAProxy uses both balancers")
        .atMost(RedisCluster.PATIENCE)
        .until(() -> {
          try (RespSocket socket = logIn(proxy.port())) {
            return portOf(socket) != cluster.port(dead);
          }
        });
    cluster.balancers().get(dead).kill();
    for (int i = 1; i <= 4; i++) {
      try (RespSocket socket = logIn(proxy.port())) {
        assertThat(socket.call("INCR shop:visits")).isEqualTo(":" + i);
      }
    }
  }
}
