package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.proto.access.v1.Level;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The test clock does not advance, so commands enter the slow log only with a threshold of 0. */
final class SlowLogCommandsTest {
  private final TestRedisPort port = new TestRedisPort();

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
  void anEntryHasRedissSixFieldsWithKeysAndWithoutValues() throws IOException {
    RespSocket client = port.connect();
    client.call("CLIENT SETNAME worker");
    client.call("SELECT 12");
    assertThat(client.call("SLOWLOG LEN")).isEqualTo(":0");
    assertThat(client.call("CONFIG SET SLOWLOG-LOG-SLOWER-THAN 0 slowlog-max-len 3"))
        .isEqualTo("+OK");

    client.call("SET a/b confidential");

    assertThat(client.call("SLOWLOG GET 1"))
        .matches(
            "\\*1 \\*6 :\\d+ :1800000000 :0 \\*3 \\$3 SET \\$3 a/b \\$22 ... \\(1 more arguments\\)"
                + " \\$\\d+ 127.0.0.1:\\d+ \\$6 worker");
    assertThat(client.call("CONFIG GET slowlog*"))
        .isEqualTo("*4 $23 slowlog-log-slower-than $1 0 $15 slowlog-max-len $1 3");
    assertThat(client.call("SLOWLOG LEN")).isEqualTo(":3");
    assertThat(client.call("SLOWLOG RESET")).isEqualTo("+OK");
    assertThat(client.call("SLOWLOG GET -1")).startsWith("*1 ").contains("$7 SLOWLOG $5 RESET");
  }

  @Test
  void idsCountTheSlowCommandsAlsoAfterAReset() throws IOException {
    RespSocket client = port.connect();
    client.call("CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 2");
    client.call("SET a 1");
    long first = newestId(client);
    assertThat(first).isLessThan(3);

    for (int i = 0; i < 20; i++) {
      client.call("SET a 1");
    }
    assertThat(newestId(client)).as("20 SETs and SLOWLOG GET").isEqualTo(first + 21);

    client.call("SLOWLOG RESET");
    assertThat(newestId(client)).isEqualTo(first + 23);
  }

  private static long newestId(RespSocket client) throws IOException {
    return Long.parseLong(client.call("SLOWLOG GET 1").split(" ", -1)[2].substring(1));
  }

  @Test
  void wrongArgumentsChangeNothing() throws IOException {
    RespSocket client = port.connect();

    assertThat(client.call("SLOWLOG GET -2")).startsWith("-ERR count should be greater");
    assertThat(client.call("SLOWLOG GET 1 2")).startsWith("-ERR");
    assertThat(client.call("CONFIG SET slowlog-max-len 1025")).endsWith("0 and 1024 inclusive");
    assertThat(client.call("CONFIG SET slowlog-max-len 5 slowlog-log-slower-than x"))
        .endsWith("parsed into an integer");
    assertThat(client.call("CONFIG SET slowlog-max-len 5 appendonly no")).startsWith("-ERR");
    assertThat(client.call("CONFIG GET slowlog-max-len")).endsWith(" 128");
  }

  @Test
  void aUserSeesItsOwnCommandsAndAnObserverNoKeyThatItMayNotRead() throws IOException {
    TestAccess access =
        new TestAccess(
            TestAccess.table().toBuilder()
                .addRoles(
                    TestAccess.role(
                        "shop",
                        Level.LEVEL_UNSPECIFIED,
                        TestAccess.grant("redis/0/shop:", true, true)))
                .addUsers(TestAccess.user("anna", "shop"))
                .addUsers(TestAccess.user("bert", "shop", "observer"))
                .build());
    port.access = new AccessControl(access, null);
    assertThat(as("operator").call("CONFIG SET slowlog-log-slower-than 0")).isEqualTo("+OK");
    RespSocket admin = as("admin");
    RespSocket anna = as("anna");
    anna.call("GET shop:mine");
    admin.call("GET secret");
    admin.write("select 1\r\nget shop:secret\r\nselect 0\r\nquit\r\n").readAll();

    assertThat(anna.call("SLOWLOG GET -1"))
        .contains("shop:mine")
        .doesNotContain("hidden", "secret");
    assertThat(as("bert").call("SLOWLOG GET -1"))
        .contains("shop:mine", "$3 GET $8 (hidden)")
        .doesNotContain("secret", "admin");
    for (String change : List.of("SLOWLOG RESET", "CONFIG SET slowlog-max-len 0")) {
      assertThat(as("bert").call(change)).startsWith("-NOPERM");
    }
  }
}
