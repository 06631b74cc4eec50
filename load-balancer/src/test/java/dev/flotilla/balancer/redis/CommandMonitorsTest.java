package dev.flotilla.balancer.redis;

import static dev.flotilla.balancer.redis.TestRedisPort.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.membership.TestBalancers;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.Level;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class CommandMonitorsTest {
  private final TestRedisPort port = new TestRedisPort();

  @AfterEach
  void close() throws Exception {
    port.close();
  }

  private RespSocket monitor() throws IOException {
    RespSocket monitor = port.connect();
    assertThat(monitor.call("MONITOR")).isEqualTo("+OK");
    return monitor;
  }

  /** Returns the monitor's next line without the timestamp and client address. */
  private static String next(RespSocket monitor) throws IOException {
    return monitor.read().replaceFirst("^\\+\\d+\\.\\d{6} \\[(\\d+) 127\\.0\\.0\\.1:\\d+] ", "$1 ");
  }

  @Test
  void linesAreRedissWithoutPasswordsOrAdministration() throws IOException {
    port.eventLoops = 2;
    RespSocket monitor = monitor();
    RespSocket client = port.connect();

    client.call("SELECT 3");
    client.write(RespSocket.command("set", "a\"\\", "\u001b[2J\r\n\u00ff")).read();
    client.call("AUTH default secret");
    client.call("HELLO 2 AUTH default secret");
    client.call("CONFIG SET requirepass secret");
    client.call("MIGRATE host 1 a 0 0 AUTH secret");
    client.call("GET " + "k".repeat(4_100));

    assertThat(next(monitor)).isEqualTo("0 \"SELECT\" \"3\"");
    assertThat(next(monitor)).isEqualTo("3 \"set\" \"a\\\"\\\\\" \"\\x1b[2J\\r\\n\\xff\"");
    assertThat(next(monitor)).isEqualTo("3 \"AUTH\" \"(redacted)\" \"(redacted)\"");
    assertThat(next(monitor)).startsWith("3 \"HELLO\"").doesNotContain("secret");
    assertThat(next(monitor)).startsWith("3 \"GET\"").endsWith("k... (4 more bytes)\"");
    assertThat(client.call("CLIENT LIST")).contains("flags=O");
  }

  @Test
  void resetEndsIt() throws IOException {
    RespSocket monitor = monitor();

    assertThat(monitor.call("RESET")).isEqualTo("+RESET");
    port.connect().call("GET a");

    assertThat(monitor.call("PING")).isEqualTo("+PONG");
  }

  @Test
  void aMonitorThatDoesNotReadIsDroppedAndHoldsNobodyUp() throws IOException {
    var _ = monitor();
    RespSocket client = port.connect();
    String echo = RespSocket.command("ECHO", "\0".repeat(4_000));

    // Produce four times the monitor's output limit, which exceeds the socket buffers.
    for (int i = 0; i < CommandMonitors.MAX_UNREAD_BYTES / 4_000; i++) {
      assertThat(client.write(echo).read()).startsWith("$4000");
    }

    await(() -> port.dropped("slow") == 1);
  }

  @Test
  void itNeedsTheRightToReadAllKeysAndEndsWithThatRight() throws IOException {
    AccessTable.Builder users =
        TestAccess.table().toBuilder()
            .addRoles(
                TestAccess.role(
                    "all", Level.LEVEL_OBSERVE, TestAccess.grant("redis/", true, false)))
            .addRoles(
                TestAccess.role(
                    "shop", Level.LEVEL_OBSERVE, TestAccess.grant("redis/0/", true, false)))
            .addUsers(TestAccess.user("anna", "shop"));
    AccessTable narrowed = users.clone().addUsers(TestAccess.user("bert", "shop")).build();
    TestAccess access = new TestAccess(users.addUsers(TestAccess.user("bert", "all")).build());
    port.access = new AccessControl(access, null);
    RespSocket client = port.connect();
    client.call("AUTH anna");
    RespSocket monitor = port.connect();
    monitor.call("AUTH bert");

    assertThat(client.call("MONITOR")).startsWith("-NOPERM");
    assertThat(monitor.call("MONITOR")).isEqualTo("+OK");
    access.set(narrowed);
    client.call("GET a");

    assertThat(monitor.read()).isEqualTo(RespSocket.CLOSED);
  }

  /** The undeclared key makes the script run twice. */
  @Test
  void theCommandsOfAScriptFollowItOnce() throws IOException {
    RespSocket monitor = monitor();
    RespSocket client = port.connect();
    String script = "redis.call('select', 2) redis.call('get', 'undeclared')";

    client.write(RespSocket.command("EVAL", script, "0")).read();
    client.call("ECHO end");

    assertThat(next(monitor)).startsWith("0 \"EVAL\"");
    assertThat(monitor.read()).endsWith(" [2 lua] \"select\" \"2\"");
    assertThat(monitor.read()).endsWith(" [2 lua] \"get\" \"undeclared\"");
    assertThat(next(monitor)).isEqualTo("0 \"ECHO\" \"end\"");
  }

  @Test
  void aScriptWithTooManyLinesEndsIt() throws IOException {
    RespSocket monitor = monitor();
    String script = "for i = 1, 300 do redis.call('echo', ARGV[1]) end";

    port.connect().write(RespSocket.command("EVAL", script, "0", "x".repeat(4_000))).read();

    assertThat(port.connect().call("PING")).isEqualTo("+PONG");
    assertThat(next(monitor)).startsWith("0 \"EVAL\"");
    assertThat(monitor.read()).isEqualTo(RespSocket.CLOSED);
  }

  @Test
  void besideAnotherBalancerOnlyALocalMonitorIsAllowed() throws IOException {
    TestBalancers balancers = new TestBalancers();
    port.membership = balancers.start("b1").membership;
    RespSocket monitor = monitor();
    RespSocket client = port.connect();

    balancers.start("b2");
    balancers.pass(100);

    assertThat(client.call("MONITOR"))
        .startsWith("-ERR")
        .contains("send MONITOR LOCAL to each", "redis-cli monitor local");
    assertThat(monitor.read()).isEqualTo(RespSocket.CLOSED);
    assertThat(client.call("MONITOR other")).startsWith("-ERR wrong number of arguments");
    assertThat(client.call("MONITOR LOCAL")).isEqualTo("+OK");
    balancers.start("b3");
    balancers.pass(100);
    port.connect().call("GET a");
    assertThat(next(client)).isEqualTo("0 \"GET\" \"a\"");
  }
}
