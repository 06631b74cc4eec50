package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.membership.TestBalancers;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.common.level.Levels;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The callers are at one balancer, and the connections that they ask about at another. */
final class ClientDirectoryTest {
  private final TestRedisPort here = new TestRedisPort();
  private final TestRedisPort there = new TestRedisPort(2);

  @BeforeEach
  void connectBalancers() throws IOException {
    here.access = new AccessControl(new TestAccess(), null);
    there.access = here.access;
    RedisPort remote = there.port();
    remote.clients().ids.startAtRandom(new Random(1));
    here.port()
        .clients()
        .others
        .connect((_, request) -> remote.answer(request).thenApply(List::of));
  }

  @AfterEach
  void close() throws Exception {
    here.close();
    there.close();
  }

  private static RespSocket as(TestRedisPort port, String user) throws IOException {
    RespSocket client = port.connect();
    assertThat(client.call("AUTH " + user)).isEqualTo("+OK");
    return client;
  }

  private static String idOf(RespSocket client) throws IOException {
    return client.call("CLIENT ID").substring(1);
  }

  @Test
  void aListHasTheConnectionsOfAllBalancersThatTheCallerMaySee() throws IOException {
    RespSocket reader = as(there, "reader");
    reader.call("CLIENT SETNAME far");
    String writer = idOf(as(there, "writer"));
    RespSocket observer = as(here, "observer");

    assertThat(as(here, "reader").call("CLIENT LIST"))
        .containsSubsequence("id=2 ", "name=far", " multi=-1 watch=0 ")
        .doesNotContain("user=writer", "user=observer");
    assertThat(observer.call("CLIENT LIST TYPE NORMAL"))
        .contains("name=far", "user=writer", "id=1 ");
    assertThat(observer.call("CLIENT LIST ID " + writer))
        .containsOnlyOnce(" user=")
        .contains("user=writer");
    assertThat(observer.call("CLIENT LIST TYPE PUBSUB")).doesNotContain("id=");
  }

  @Test
  void aKillClosesTheConnectionsOfAllBalancersThatTheCallerMayClose() throws IOException {
    List<RespSocket> readers =
        List.of(as(there, "reader"), as(there, "reader"), as(here, "reader"));
    RespSocket writer = as(there, "writer");
    String address = "127.0.0.1:" + writer.socket().getLocalPort();
    RespSocket observer = as(here, "observer");
    RespSocket operator = as(here, "operator");

    assertThat(observer.call("CLIENT KILL USER reader")).isEqualTo(":0");
    assertThat(observer.call("CLIENT KILL " + address)).isEqualTo("-ERR No such client");
    assertThat(readers.getLast().call("CLIENT KILL ID " + idOf(readers.getFirst())))
        .isEqualTo(":1");
    assertThat(operator.call("CLIENT KILL USER reader")).isEqualTo(":2");
    assertThat(operator.call("CLIENT KILL " + address)).isEqualTo("+OK");

    for (RespSocket closed : List.of(readers.get(0), readers.get(1), readers.get(2), writer)) {
      assertThat(closed.read()).isEqualTo(RespSocket.CLOSED);
    }
  }

  @Test
  void aBlockedConnectionOfAnotherBalancerIsCountedAndUnblocked() throws IOException {
    RespSocket blocked = as(there, "admin");
    String id = idOf(blocked);
    blocked.write(RespSocket.command("BLPOP", "queue", "0"));
    RespSocket observer = as(here, "observer");
    RespSocket operator = as(here, "operator");
    TestRedisPort.await(() -> observer.call("CLIENT LIST ID " + id).contains("flags=b"));

    TestRedisPort.await(() -> observer.call("INFO clients").contains("connected_clients:3\r\n"));
    assertThat(observer.call("INFO clients")).contains("blocked_clients:1\r\n", "maxclients:800");
    assertThat(observer.call("CLIENT UNBLOCK " + id)).isEqualTo(":0");
    assertThat(operator.call("CLIENT UNBLOCK " + id + " ERROR")).isEqualTo(":1");
    assertThat(blocked.read()).startsWith("-UNBLOCKED");
  }

  @Test
  void aMissingAnswerGivesAnErrorUnlessTheCommandNamesAConnectionHere() throws IOException {
    MetaException silence = new MetaException(/* outcomeUnknown= */ true, "b2 did not answer");
    here.port().clients().others.connect((_, _) -> CompletableFuture.failedFuture(silence));
    RespSocket operator = as(here, "operator");
    String near = idOf(as(here, "reader"));

    assertThat(operator.call("CLIENT KILL USER writer")).startsWith("-TIMEOUT").contains("b2");
    assertThat(operator.call("CLIENT UNBLOCK 99")).startsWith("-TIMEOUT");
    assertThat(operator.call("CLIENT LIST ID " + near)).contains("user=reader");
    assertThat(operator.call("CLIENT UNBLOCK " + near)).isEqualTo(":0");
    assertThat(operator.call("INFO clients")).contains("connected_clients:2");
    assertThat(operator.call("CLIENT KILL ID " + near)).isEqualTo(":1");
    assertThat(operator.call("CLIENT LIST")).startsWith("-TRYAGAIN").contains("b2");
  }

  @Test
  void aBalancerThatHasNotReachedTheClusterGivesNoShortList() throws Exception {
    try (TestRedisPort starting = new TestRedisPort()) {
      starting.membership = new TestBalancers().start("b1").membership;
      starting.hasReachedCluster = false;
      starting.level = Levels.MINIMUM;
      RespSocket client = starting.connect();
      starting.pass(5); // until then commands wait for the cluster

      assertThat(client.call("CLIENT LIST")).startsWith("-TRYAGAIN");
    }
  }
}
