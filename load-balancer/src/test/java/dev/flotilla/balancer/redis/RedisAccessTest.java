package dev.flotilla.balancer.redis;

import static dev.flotilla.balancer.redis.TestRedisPort.await;
import static dev.flotilla.testing.RespSocket.CLOSED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.access.TestIssuer;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.Level;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

@ParameterizedClass(name = "{0} event loops")
@ValueSource(ints = {1, 4})
final class RedisAccessTest {
  private static final String NO_AUTH = "-NOAUTH Authentication required.";

  private final TestRedisPort port;
  private final TestAccess access = new TestAccess(table(0));

  RedisAccessTest(int eventLoops) {
    port = new TestRedisPort(eventLoops);
  }

  private static AccessTable table(int annasRate) {
    return TestAccess.table().toBuilder()
        .addRoles(
            TestAccess.role(
                "shop", Level.LEVEL_UNSPECIFIED, TestAccess.grant("redis/0/shop:", true, true)))
        .addUsers(TestAccess.user("anna", "shop").toBuilder().setOperationsPerSecond(annasRate))
        .build();
  }

  @BeforeEach
  void enableAccess() {
    port.access = new AccessControl(access, null);
  }

  @AfterEach
  void close() throws Exception {
    port.close();
  }

  private RespSocket as(String user) throws IOException {
    RespSocket client = port.connect();
    assertThat(client.call("AUTH " + user)).isEqualTo("+OK");
    return client;
  }

  @Test
  void aTokenIsThePasswordOfItsOwnerOrOfDefault() throws IOException {
    RespSocket client = port.connect();
    for (String command : List.of("PING", "GET a", "INFO", "CLIENT LIST", "MULTI")) {
      assertThat(client.call(command)).isEqualTo(NO_AUTH);
    }
    assertThat(client.call("HELLO 3")).startsWith("-NOAUTH HELLO must be called");
    assertThat(client.call("AUTH secret")).startsWith("-WRONGPASS");
    assertThat(client.call("AUTH admin anna")).startsWith("-WRONGPASS");
    assertThat(client.call("AUTH anna anna")).isEqualTo("+OK");
    assertThat(client.call("AUTH secret")).startsWith("-WRONGPASS");
    assertThat(client.call("ACL WHOAMI")).isEqualTo("$4 anna");
    assertThat(client.call("HELLO 3 AUTH default admin")).startsWith("%7");
    assertThat(client.call("ACL WHOAMI")).isEqualTo("$5 admin");
    assertThat(client.call("RESET")).isEqualTo("+RESET");
    assertThat(client.call("PING")).isEqualTo(NO_AUTH);
    await(() -> port.audit.size() == 3);
    assertThat(port.audit)
        .allMatch(line -> line.contains("log-in-refused") && !line.contains("secret"));
  }

  @Test
  void aLargeCommandMayFollowAuthInOnePipelineButNotPrecedeIt() throws IOException {
    String large = RespSocket.command("SET", "shop:a", "v".repeat(20_000));
    RespSocket client = port.connect().write("auth anna\r\n" + large + "quit\r\n");
    assertThat(client.readAll()).containsExactly("+OK", "+OK", "+OK");
    assertThat(port.connect().write(large).readAll())
        .containsExactly("-ERR Protocol error: unauthenticated bulk length");
  }

  @Test
  void rightsAreThePrefixesOfRolesAndDenialsAreLogged() throws IOException {
    RespSocket anna = as("anna");
    assertThat(anna.call("SET shop:a 1")).isEqualTo("+OK");
    assertThat(anna.call("SET bank:a 1")).startsWith("-NOPERM");
    anna.call("SELECT 1");
    assertThat(anna.call("GET shop:a")).startsWith("-NOPERM");
    assertThat(port.requests).hasSize(1);
    await(() -> port.audit.size() == 2);
    assertThat(port.audit.getFirst()).contains("denied", "anna@127.0.0.1", "redis/0/bank:a");
  }

  @Test
  void changingKeyspaceNotificationsNeedsAnOperatorUnlessItIsANoOp() throws IOException {
    String set = "CONFIG SET notify-keyspace-events ";
    RespSocket anna = as("anna");
    for (RespSocket user : List.of(anna, as("observer"))) {
      assertThat(user.call(set + "KEA")).endsWith("a change needs the privilege operate");
      assertThat(user.call(set + "Ex")).isEqualTo("+OK");
    }
    assertThat(port.requests).isEmpty();

    assertThat(as("operator").call(set + "KEA")).isEqualTo("+OK");
    assertThat(port.requests).hasSize(1);
    await(() -> port.audit.size() == 3);
    assertThat(port.audit.getFirst()).contains("denied", "anna@127.0.0.1");
    assertThat(port.audit.getLast()).contains("operator", "notify-keyspace-events AKE");
  }

  @Test
  void aRevokedTokenEndsAtOnce() throws IOException {
    RespSocket anna = as("anna");
    access.set(TestAccess.table());
    assertThat(anna.call("GET shop:a")).isEqualTo(NO_AUTH);
    assertThat(anna.call("AUTH admin")).isEqualTo("+OK");
  }

  @Test
  void revokingATokenClosesTheConnectionOfABlockedCommand() throws IOException {
    RespSocket anna = as("anna");
    anna.write("blpop shop:queue 0\r\n");
    // The command reads its key again when the port's watch starts, so wait for that second read.
    await(() -> port.requests.size() == 2 && port.gauge("flotilla_balancer_waiting") == 1);
    access.set(TestAccess.table());
    port.pass(1);
    assertThat(anna.read()).isEqualTo(CLOSED);
    assertThat(port.requests).hasSize(2);
  }

  @Test
  void aBlockedCommandThatIsWokenAfterItsTokenWasRevokedIsDenied() throws IOException {
    RespSocket anna = as("anna");
    anna.write("blpop shop:/slow 0\r\n");
    await(() -> port.requests.size() == 1);
    access.set(TestAccess.table());
    port.slow.complete(new KvAnswer.Absent(1, 1));
    // The start of the watch wakes the command before the port has rechecked its connections.
    assertThat(anna.read()).isEqualTo("-" + EngineErrors.NO_PERMISSION);
    assertThat(anna.call("PING")).isEqualTo(NO_AUTH);
  }

  @Test
  void aJsonWebTokenWorksWithANewKeyAndUntilItExpires() throws IOException {
    try (TestIssuer issuer = new TestIssuer()) {
      AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
      port.access = issuer.access(0, now::get);
      issuer.rotate();
      RespSocket client = port.connect();
      client.write("auth " + issuer.token("bob", "reader") + "\r\nacl whoami\r\n");
      assertThat(List.of(client.read(), client.read())).containsExactly("+OK", "$7 jwt:bob");
      now.set(now.get().plus(Duration.ofHours(2)));
      assertThat(client.call("PING")).isEqualTo(NO_AUTH);
    }
  }

  @Test
  void aTokenSentBeforeAuthenticationIsEnabledCountsAfterwards() throws IOException {
    access.set(table(0).toBuilder().setEnabled(false).build());
    RespSocket anna = as("anna");
    RespSocket nobody = port.connect();
    assertThat(nobody.call("AUTH x"))
        .startsWith("-ERR AUTH <password> called without any password");
    assertThat(nobody.call("AUTH default x")).isEqualTo("+OK");
    access.set(table(0));
    assertThat(anna.call("GET shop:a")).isEqualTo("$-1");
    assertThat(nobody.call("GET shop:a")).isEqualTo(NO_AUTH);
  }

  @Test
  void nothingIsServedBeforeTheRulesAreKnown() throws IOException {
    port.access = new AccessControl(() -> AccessRules.NOT_LOADED, null);
    port.port();
    port.pass(5);
    for (String command : List.of("GET a", "PING", "MGET a b c d e f g h i j k l")) {
      assertThat(port.connect().call(command)).startsWith("-LOADING");
    }
  }

  /**
   * If a handshake command gets an error, ioredis also fails its SUBSCRIBE, which terminates the
   * application.
   */
  @Test
  void aHandshakeOrSubscriptionWaitsForTheRulesAndThenGetsNoReply() throws IOException {
    port.access = new AccessControl(() -> AccessRules.NOT_LOADED, null);
    port.port();
    port.pass(5);
    for (String command : List.of("AUTH anna", "INFO", "SUBSCRIBE a")) {
      double closed = port.dropped("unauthenticated");
      RespSocket client = port.connect().write(command + "\r\n");
      await(() -> {
        port.pass(1);
        return port.dropped("unauthenticated") > closed;
      });
      assertThat(client.readAll()).isEmpty();
    }
  }

  @Test
  void theRestOfAMultiDoesNotRunWhenTheRulesArriveAfterItsStart() throws IOException {
    AtomicReference<AccessRules> rules = new AtomicReference<>(AccessRules.NOT_LOADED);
    port.access = new AccessControl(rules::get, null);
    RespSocket client = port.connect();
    port.pass(5);
    assertThat(client.call("MULTI")).startsWith("-LOADING");
    rules.set(AccessRules.OPEN);
    assertThat(client.call("SET a 1")).isEqualTo(CLOSED);
    assertThat(port.requests).isEmpty();
  }

  @Test
  void theRateLimitHoldsOverAllConnectionsOfAUser() throws IOException {
    access.set(table(1));
    RespSocket one = as("anna");
    RespSocket other = as("anna");
    long start = System.nanoTime();
    int served = 0;
    for (int i = 0; i < 20; i++) {
      String reply = (i % 2 == 0 ? one : other).call("GET shop:a");
      assertThat(reply).isIn("$-1", "-TRYAGAIN user anna may execute 1 operations a second");
      served += reply.equals("$-1") ? 1 : 0;
    }
    assertThat(served)
        .isBetween(1, 1 + (int) Duration.ofNanos(System.nanoTime() - start).toSeconds());
    assertThat(one.call("PING")).isEqualTo("+PONG");
  }

  @Test
  void theAuditLogHasEachWriteOnceWithoutItsValue() throws IOException {
    port.auditing = new AuditTrail.Options(AuditTrail.Operations.WRITES, false);
    RespSocket anna = as("anna");
    anna.call("GET shop:a");
    anna.call("SET shop:a hidden");
    anna.call("SET shop:last 1");
    await(() -> port.audit.stream().anyMatch(line -> line.contains("shop:last")));
    assertThat(port.audit).hasSize(2);
    assertThat(port.audit.getFirst())
        .contains("\"redis set\"", "anna@127.0.0.1", "[\"redis/0/shop:a\"]")
        .doesNotContain("hidden");
  }

  @Test
  void theAuditLogHasTheKeysThatACommandWritesWithoutNamingThem() throws IOException {
    port.auditing = new AuditTrail.Options(AuditTrail.Operations.WRITES, false);
    RespSocket anna = as("anna");
    String script =
        "redis.call('GET','shop:read')redis.call('SET',KEYS[1],1)redis.call('SET','shop:secret',1)";
    anna.call("EVAL " + script + " 1 shop:named");
    anna.call("SET shop:last 1");
    await(() -> port.audit.stream().anyMatch(line -> line.contains("shop:last")));
    assertThat(port.audit).hasSize(3);
    assertThat(port.audit.get(0)).contains("\"redis eval\"", "[\"redis/0/shop:named\"]");
    assertThat(port.audit.get(1))
        .contains("\"redis eval\"", "anna@127.0.0.1", "[\"redis/0/shop:secret\"]");
  }

  @Test
  void onlyAnOperatorResetsTheCounts() throws IOException {
    assertThat(as("observer").call("CONFIG RESETSTAT")).startsWith("-NOPERM");
    assertThat(as("operator").call("CONFIG RESETSTAT")).isEqualTo("+OK");
  }

  @Test
  void onlyAnOperatorMayTurnOnClientNoEvict() throws IOException {
    assertThat(as("observer").call("CLIENT NO-EVICT ON")).startsWith("-NOPERM");
    assertThat(as("observer").call("CLIENT NO-EVICT OFF")).isEqualTo("+OK");
    assertThat(as("operator").call("CLIENT NO-EVICT ON")).isEqualTo("+OK");
  }

  @Test
  void onlyAnOperatorChangesTheLimitOfTrackedKeys() throws IOException {
    assertThat(as("observer").call("CONFIG SET tracking-table-max-keys 5")).contains("operate");
    assertThat(as("operator").call("CONFIG SET tracking-table-max-keys 5")).isEqualTo("+OK");
    assertThat(as("observer").call("CONFIG SET tracking-table-max-keys 5")).isEqualTo("+OK");
  }

  @Test
  void aUserSeesAndKillsOnlyItsOwnConnections() throws IOException {
    RespSocket anna = as("anna");
    RespSocket observer = as("observer");
    assertThat(anna.call("CLIENT LIST")).contains("user=anna").doesNotContain("observer");
    assertThat(anna.call("INFO keyspace")).doesNotContain("db0");
    assertThat(observer.call("CLIENT LIST")).contains("user=anna", "user=observer");
    assertThat(observer.call("CLIENT KILL USER anna")).isEqualTo(":0");
    assertThat(as("operator").call("CLIENT KILL USER anna")).isEqualTo(":1");
    assertThat(anna.read()).isEqualTo(CLOSED);
  }

  @Test
  void onlyAnAuthenticatedConnectionMayIdle() throws IOException {
    RespSocket stranger = port.connect();
    // The reply proves that the event loop has recorded when the connection was opened.
    assertThat(stranger.call("PING")).startsWith("-NOAUTH");
    RespSocket anna = as("anna");
    port.pass(31);
    assertThat(stranger.read()).isEqualTo(CLOSED);
    assertThat(anna.call("PING")).isEqualTo("+PONG");
  }

  @Test
  void aFlushIsAuditedWithoutAccessControl() throws IOException {
    access.set(AccessTable.getDefaultInstance());
    port.connect().write("flushdb\r\n");
    await(() -> port.audit.size() == 1);
    assertThat(port.audit.getFirst())
        .contains("mass-deletion", "127.0.0.1 began FLUSHDB of database 0");
  }

  @Test
  void aDenialOfMassDeletionOverridesOtherRoles() throws IOException {
    AccessTable.Builder table = table(0).toBuilder();
    table.addRolesBuilder().setName("careful").setDenyMassDeletion(true);
    access.set(
        table.addUsers(TestAccess.user("bob", "root").toBuilder().addRoles("careful")).build());
    assertThat(as("bob").call("FLUSHALL"))
        .startsWith("-NOPERM this user has no permissions to run the 'flushall' command");
  }
}
