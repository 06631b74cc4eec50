package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.membership.TestBalancers;
import dev.flotilla.balancer.membership.TestBalancers.Instance;
import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.testing.RespSocket;
import io.netty.handler.ssl.util.SelfSignedCertificate;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.net.ssl.SSLSocket;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The port belongs to the balancer b2, and b1 is the master of the name {@code m}. */
final class SentinelPortTest {
  private static final String ASK = "sentinel get-master-addr-by-name m";
  private static final String B1 = "*2 $2 b1 $4 6379";
  private static final String SWITCH = "$14 +switch-master $17 m b1 6379 b2 6379";

  private final TestRedisPort port = new TestRedisPort(2);
  private final TestBalancers balancers = new TestBalancers();
  private final Instance b1 = balancers.start("b1", "m");
  private final Instance b2 = balancers.start("b2", "m");

  SentinelPortTest() {
    port.membership = b2.membership;
  }

  @AfterEach
  void close() throws Exception {
    port.close();
  }

  @Test
  void thePortLooksLikeASentinelAndServesNoKeys() throws IOException {
    RespSocket client = port.connectToSentinel();
    assertThat(client.call(ASK)).isEqualTo(B1);
    assertThat(client.call(ASK + "x")).isEqualTo("*-1");
    assertThat(client.call("ROLE")).isEqualTo("*2 $8 sentinel *1 $1 m");
    assertThat(client.call("INFO"))
        .contains("redis_mode:sentinel", "name=m,status=ok,address=b1:6379,slaves=0,sentinels=2");
    assertThat(client.call("SENTINEL MASTERS"))
        .startsWith("*1 *40 $4 name $1 m $2 ip $2 b1 $4 port $4 6379")
        .contains("flags $6 master", "num-other-sentinels $1 1");
    assertThat(client.call("SENTINEL SENTINELS m"))
        .startsWith("*1 ")
        .contains("ip $2 b1 $4 port $5 26379");
    assertThat(client.call("SENTINEL REPLICAS m")).isEqualTo("*0");
    assertThat(client.call("SENTINEL CKQUORUM m")).startsWith("+OK 2 usable");
    assertThat(client.call("SENTINEL HELP")).contains("FAILOVER");
    assertThat(client.call("COMMAND LIST")).contains("sentinel").doesNotContain("eval");
    for (String refused :
        List.of(
            "GET a",
            "EVAL 1 0",
            "MULTI",
            "PUBLISH +switch-master x",
            "SENTINEL REMOVE m",
            "SENTINEL MASTER x",
            "SENTINEL")) {
      assertThat(client.call(refused)).as(refused).startsWith("-ERR");
    }
    assertThat(client.call("HELLO 3")).contains("mode $8 sentinel");
    assertThat(client.call("SENTINEL MASTER m")).startsWith("%20 ");
    assertThat(port.requests).isEmpty();
  }

  /** rueidis and valkey-go turn tracking on for every connection. */
  @Test
  void trackingIsAcceptedAndWatchesNoKeys() throws IOException {
    port.anonymousSentinel = true;
    RespSocket client = port.connectToSentinel();
    client.call("HELLO 3");
    assertThat(client.call("CLIENT TRACKING ON OPTIN")).isEqualTo("+OK");
    assertThat(client.call("CLIENT CACHING YES")).isEqualTo("+OK");
    assertThat(client.call(ASK)).isEqualTo(B1);
    assertThat(client.call("CLIENT TRACKINGINFO")).contains("optin");
    assertThat(client.call("CLIENT TRACKING ON BCAST")).startsWith("-ERR You can't switch");
    assertThat(client.call("CLIENT TRACKING OFF")).isEqualTo("+OK");
    assertThat(client.call("CLIENT GETREDIR")).isEqualTo(":-1");
    assertThat(client.call("CLIENT TRACKING ON BCAST")).isEqualTo("+OK");
    assertThat(port.requests).isEmpty();

    assertThat(port.connect().call("SET secret 1")).isEqualTo("+OK");
    assertThat(client.call("PING")).isEqualTo("+PONG");
  }

  /**
   * The list is COMMAND LIST of a Sentinel of Valkey 9, without the ACL commands that manage users.
   */
  @Test
  void everyCommandOfASentinelExistsOrIsInTheManual() throws IOException {
    String known = port.connectToSentinel().call("COMMAND LIST") + " ";
    String manual = Files.readString(Path.of("../docs/develop/sentinel.md"));
    String all =
        """
        acl|whoami auth client|caching client|getname client|getredir client|help client|id
        client|info client|kill client|list client|no-evict client|pause client|reply client|setinfo
        client|setname client|tracking client|trackinginfo client|unblock client|unpause
        command|count command|docs command|getkeys command|getkeysandflags command|help command|info
        command|list hello info ping psubscribe publish punsubscribe role sentinel|ckquorum
        sentinel|config sentinel|debug sentinel|failover sentinel|flushconfig
        sentinel|get-master-addr-by-name sentinel|get-primary-addr-by-name sentinel|help
        sentinel|info-cache sentinel|is-master-down-by-addr sentinel|is-primary-down-by-addr
        sentinel|master sentinel|masters sentinel|monitor sentinel|myid sentinel|pending-scripts
        sentinel|primaries sentinel|primary sentinel|remove sentinel|replicas sentinel|reset
        sentinel|sentinels sentinel|set sentinel|simulate-failure sentinel|slaves shutdown subscribe
        unsubscribe\
        """;

    assertThat(all.split("\\s"))
        .filteredOn(name -> !known.contains(" " + name + " "))
        .extracting(name -> name.substring(name.indexOf('|') + 1).toUpperCase(Locale.ROOT))
        .filteredOn(name -> !manual.contains(name + "`"))
        .isEmpty();
  }

  @Test
  void subscribersHearOfAFailoverAndOfAReturningBalancer() throws IOException {
    RespSocket resp2 = port.connectToSentinel();
    assertThat(resp2.call("SUBSCRIBE +sentinel +switch-master")).endsWith("+sentinel :1");
    assertThat(resp2.read()).endsWith("+switch-master :2");
    assertThat(resp2.call("PING")).startsWith("*2 $4 pong");
    assertThat(resp2.call(ASK)).startsWith("-ERR Can't execute");
    RespSocket resp3 = port.connectToSentinel();
    resp3.call("HELLO 3");
    resp3.call("PSUBSCRIBE [-+]sdown");

    b1.kill();
    balancers.pass(3_000);
    assertThat(resp2.read()).isEqualTo("*3 $7 message " + SWITCH);
    assertThat(resp3.read())
        .isEqualTo(">4 $8 pmessage $9 [-+]sdown $6 +sdown $16 master m b1 6379");
    assertThat(resp3.call("SENTINEL SENTINELS m")).isEqualTo("*0");
    assertThat(resp3.call("SENTINEL MASTER m")).contains("ip $2 b2", "num-other-sentinels $1 1");
    assertThat(resp3.call("PUNSUBSCRIBE")).endsWith("[-+]sdown :0");
    balancers.start("b1", "m");
    assertThat(resp2.read()).contains("+sentinel").endsWith(" b1 26379 @ m b2 6379");
  }

  @Test
  void aClientThatSubscribesTooLateStillLearnsOfTheFailover() throws IOException {
    RespSocket jedis = port.connectToSentinel();
    assertThat(jedis.call(ASK)).isEqualTo(B1);
    b1.stop();
    port.pass(1);
    jedis.call("SUBSCRIBE +switch-master");
    assertThat(jedis.read()).endsWith(SWITCH);
    RespSocket lettuce = port.connectToSentinel();
    lettuce.call("PSUBSCRIBE *");
    assertThat(lettuce.read()).endsWith("+reset-master $16 master m b2 6379");
  }

  @Test
  void aFailoverNeedsAnOperatorAndAnotherBalancerAndDrainsTheFormerMaster() throws IOException {
    port.access = new AccessControl(new TestAccess(), null);
    b1.stop();
    RespSocket data = port.connect();
    data.call("AUTH admin");
    RespSocket client = port.connectToSentinel();
    client.call("AUTH observer");
    assertThat(failOver(client)).startsWith("-NOPERM");
    client.call("AUTH operator");
    assertThat(failOver(client)).startsWith("-NOGOODSLAVE");
    balancers.start("b1", "m");
    assertThat(failOver(client)).isEqualTo("+OK");
    assertThat(data.read()).isEqualTo(RespSocket.CLOSED);
    assertThat(client.call(ASK)).isEqualTo(B1);
    await().until(() -> String.valueOf(port.audit).contains("moved to b1"));
  }

  private String failOver(RespSocket client) throws IOException {
    client.write("sentinel failover m\r\n");
    await()
        .pollInterval(Duration.ofMillis(2))
        .until(() -> {
          balancers.pass(10);
          return client.socket().getInputStream().available() > 0;
        });
    return client.read();
  }

  @Test
  void withoutATokenThePortRevealsNothing() throws IOException {
    port.access = new AccessControl(new TestAccess(), null);
    RespSocket client = port.connectToSentinel();
    for (String command :
        List.of(ASK, "PING", "HELLO 3", "INFO", "ROLE", "PSUBSCRIBE *", "COMMAND")) {
      assertThat(client.call(command)).as(command).startsWith("-NOAUTH");
    }
    port.pass(31);
    assertThat(client.read()).isEqualTo(RespSocket.CLOSED);
  }

  @Test
  void anonymousDiscoveryAllowsNothingElse() throws IOException {
    port.access = new AccessControl(new TestAccess(), null);
    port.anonymousSentinel = true;
    RespSocket client = port.connectToSentinel();
    assertThat(client.call("HELLO 3")).startsWith("%7");
    port.pass(31);
    assertThat(client.call(ASK)).isEqualTo(B1);
    assertThat(client.call("INFO"))
        .contains("sentinel_masters")
        .doesNotContain("flotilla_version", "connected_clients");
    for (String command :
        List.of("SENTINEL FAILOVER m", "CLIENT LIST", "CLIENT KILL TYPE normal")) {
      assertThat(client.call(command)).as(command).startsWith("-NOAUTH");
    }
    assertThat(port.connect().call("GET a")).startsWith("-NOAUTH");
    assertThat(client.call("PING " + "x".repeat(20_000))).contains("unauthenticated bulk length");
  }

  @Test
  void connectionsSubscriptionsAndSlowCommandsHaveLimits() throws IOException {
    port.maxConnections = 4;
    RespSocket client = port.connectToSentinel();
    assertThat(client.call("SUBSCRIBE" + " a".repeat(129))).contains("allows 128 subscriptions");
    assertThat(port.connectToSentinel().read()).isEqualTo("-ERR max number of clients reached");
    assertThat(client.write("ping\r\n*2\r\n$4\r\nping\r\n$9\r\nx").read()).isEqualTo("+PONG");
    port.pass(12);
    assertThat(client.read()).contains("arrived too slowly");
  }

  @Test
  void anIsolatedBalancerSendsItsClientsElsewhereUntilItIsBack() throws IOException {
    List<RespSocket> clients = List.of(port.connect(), port.connectToSentinel());
    for (RespSocket client : clients) {
      assertThat(client.call("PING")).isEqualTo("+PONG");
    }
    b2.cutOff = true;
    balancers.pass(3_000);
    port.pass(1);
    for (RespSocket client :
        List.of(clients.get(0), clients.get(1), port.connect(), port.connectToSentinel())) {
      assertThat(client.read()).isEqualTo(RespSocket.CLOSED);
    }
    b2.cutOff = false;
    assertThat(port.connectToSentinel().call(ASK)).isEqualTo(B1);
  }

  @Test
  void anIsolatedSentinelCompletesTheTlsHandshakeBeforeItCloses(@TempDir Path folder)
      throws Exception {
    withRejectedTlsClient(
        folder, client -> assertThat(client.call(ASK)).isEqualTo(RespSocket.CLOSED));
  }

  /** The rejected connection would time out by itself after ten seconds. */
  @Test
  void aShutdownDoesNotWaitForARejectedClientThatSendsNothing(@TempDir Path folder)
      throws Exception {
    withRejectedTlsClient(
        folder,
        client -> {
          assertTimeout(Duration.ofSeconds(7), port.port()::close);
          assertThat(client.read()).isEqualTo(RespSocket.CLOSED);
        });
  }

  @SuppressWarnings("deprecation") // The successor of SelfSignedCertificate is a separate library.
  private void withRejectedTlsClient(Path folder, ThrowingConsumer<RespSocket> afterHandshake)
      throws Exception {
    SelfSignedCertificate own = new SelfSignedCertificate("localhost");
    Path certificate = own.certificate().toPath();
    CertificateFiles files =
        new CertificateFiles(
            certificate, certificate, own.privateKey().toPath(), folder.resolve("revoked"));
    b2.cutOff = true;
    balancers.pass(3_000);
    try (Credentials credentials = Credentials.load(files)) {
      port.credentials = credentials;
      SSLSocket socket = (SSLSocket) credentials.sslContext().getSocketFactory().createSocket();
      InetAddress host = InetAddress.getByAddress("localhost", new byte[] {127, 0, 0, 1});
      try (RespSocket client =
          new RespSocket(socket, new InetSocketAddress(host, port.port().lastPort()))) {
        socket.startHandshake();
        afterHandshake.accept(client);
      }
    } finally {
      own.delete();
    }
  }

  @Test
  void anIpv6AddressHasNoBrackets() {
    assertThat(SentinelReplies.eventAddress("[fd00::1]:6379")).isEqualTo("fd00::1 6379");
  }

  @Test
  void anonymousConnectionsLeaveRoomForTheRedisPort() throws IOException {
    port.anonymousSentinel = true;
    port.maxConnections = 2;
    port.proxies = Set.of("127.0.0.1");
    assertThat(port.connectToSentinel().call("PING")).isEqualTo("+PONG");
    assertThat(port.connectToSentinel().read()).startsWith("-ERR max number");
    assertThat(port.connect().call("PING")).isEqualTo("+PONG");
  }
}
