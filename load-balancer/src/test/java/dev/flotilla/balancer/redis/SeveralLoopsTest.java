package dev.flotilla.balancer.redis;

import static dev.flotilla.balancer.redis.TestRedisPort.await;
import static dev.flotilla.testing.RespSocket.CLOSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.common.level.Levels;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests interactions between connections on different event loops. */
final class SeveralLoopsTest {
  private static final int LOOPS = 4;

  private final TestRedisPort port = new TestRedisPort(LOOPS);
  private final CompletableFuture<Void> goOn = new CompletableFuture<>();

  @AfterEach
  void allIsGivenBack() throws Exception {
    goOn.complete(null);
    port.close();
    assertThat(port.gate().memoryBytes()).isZero();
    assertThat(port.gauge("flotilla_balancer_waiting")).isZero();
  }

  /**
   * Opens one connection per event loop, with ids from 1. The last connection shares the engine's
   * loop.
   */
  private List<RespSocket> connectAll() throws IOException {
    List<RespSocket> all = new ArrayList<>();
    for (int id = 1; id <= LOOPS; id++) {
      Socket narrow = new Socket();
      narrow.setReceiveBufferSize(32 << 10);
      all.add(port.connect(narrow));
      assertThat(all.getLast().call("CLIENT ID")).isEqualTo(":" + id);
    }
    assertThat(connections()).extracting(client -> client.loop).doesNotHaveDuplicates();
    return all;
  }

  private List<RedisClient> connections() {
    return port.clients();
  }

  /** Returns once the loop hangs in a task, which ends with {@link #goOn}. */
  private void stall(RedisClient connection) {
    CompletableFuture<Void> stalled = new CompletableFuture<>();
    connection.loop.execute(() -> {
      stalled.complete(null);
      goOn.join();
    });
    stalled.join();
  }

  @Test
  void eachLoopListsUnblocksAndKillsTheConnectionsOfTheOthers() throws IOException {
    port.level = Levels.MINIMUM;
    List<RespSocket> all = connectAll();
    for (int i = 0; i < LOOPS; i++) {
      int next = (i + 1) % LOOPS;
      all.get(next).write("blpop queue 0\r\n");
      await(() -> port.gauge("flotilla_balancer_waiting") == 1);
      assertThat(all.get(i).call("CLIENT LIST"))
          .containsSubsequence("id=1 ", "id=2 ", "id=3 ", "id=4 ")
          .containsOnlyOnce("flags=b");
      assertThat(all.get(i).call("CLIENT UNBLOCK " + (next + 1) + " ERROR")).isEqualTo(":1");
      assertThat(all.get(next).read()).startsWith("-UNBLOCKED");
      await(() -> port.gauge("flotilla_balancer_waiting") == 0);
    }
    all.get(1).write("blpop queue 0\r\n");
    assertThat(all.get(2).call("SUBSCRIBE news")).endsWith(":1");
    await(() -> port.gauge("flotilla_balancer_waiting") == 1);

    assertThat(all.getFirst().call("CLIENT KILL USER default SKIPME no")).isEqualTo(":4");
    for (RespSocket killed : all) {
      assertThat(killed.read()).isEqualTo(CLOSED);
    }
    assertThat(port.connect().call("PUBSUB CHANNELS")).isEqualTo("*0");
  }

  @Test
  void connectionsThatAskEachOtherAtOnceAllGetTheirReplies() throws IOException {
    List<RespSocket> all = connectAll();
    int rounds = 50;
    for (RespSocket client : all) {
      client.write("client list\r\nget a\r\nset b c\r\nclient unblock 1\r\n".repeat(rounds));
    }
    for (RespSocket client : all) {
      for (int i = 0; i < rounds; i++) {
        assertThat(client.read()).contains("id=1 ", "id=4 ");
        assertThat(List.of(client.read(), client.read(), client.read()))
            .containsExactly("$-1", "+OK", ":0");
      }
    }
  }

  @Test
  void aPublishDoesNotOvertakeASubscriptionThatABusyLoopHasNotReadYet() throws IOException {
    port.level = Levels.MINIMUM;
    List<RespSocket> all = connectAll();
    List<RedisClient> connections = connections();
    RedisMetrics metrics = port.port().clients().metrics();
    long received = metrics.receivedBytes.sum();
    stall(connections.getFirst());

    all.getFirst().write("subscribe news\r\n");
    all.get(1).write("publish news hello\r\n");
    await(() -> metrics.receivedBytes.sum() > received);
    // A PUBLISH that was not held back has run by now.
    connections.get(1).loop.nextRead().join();
    assertThat(all.get(2).call("SET a b")).isEqualTo("+OK");
    goOn.complete(null);

    assertThat(all.get(1).read()).as("its receivers").isEqualTo(":1");
  }

  @Test
  void theConnectionWithTheMostRepliesIsClosedAlsoIfAnotherLoopPassesTheLimit() throws IOException {
    List<RespSocket> all = connectAll();
    List<RedisClient> connections = connections();
    try (Permit full = port.gate().newUncountedPermit(port.gate().connect("127.0.0.1"))) {
      assertThat(full.bodyMemory().tryAdd(32 << 20)).isTrue();
      push(connections.getFirst(), 30);
      assertThat(port.dropped("memory")).isZero();
      push(connections.get(1), 16);

      await(() -> port.dropped("memory") == 1);
      assertThat(all.getFirst().readAll()).hasSizeLessThan(30);
      for (int i = 0; i < 16; i++) {
        assertThat(all.get(1).read()).hasSizeGreaterThan(1 << 20);
      }
      assertThat(all.get(1).call("PING")).isEqualTo("+PONG");
    }
  }

  private static void push(RedisClient connection, int mebibytes) {
    Reply message = Reply.bulk("v".repeat(1 << 20));
    TestRedisPort.onLoopOf(
        connection, self -> IntStream.range(0, mebibytes).forEach(_ -> self.push(message)));
    connection.loop.nextRead().join();
  }

  @Test
  void aStopReachesTheWaitingConnectionsOfAllLoops() throws IOException {
    List<RespSocket> all = connectAll();
    for (RespSocket client : all) {
      client.write("blpop queue 0\r\n");
    }
    await(() -> port.gauge("flotilla_balancer_waiting") == LOOPS);

    var stop = CompletableFuture.runAsync(port.port()::close, Thread::startVirtualThread);
    for (RespSocket client : all) {
      assertThat(client.readAll()).isEmpty();
      client.close();
    }
    stop.join();
  }

  @Test
  void anotherThreadCannotUseAConnection() throws IOException {
    List<RespSocket> all = connectAll();
    ClientConnection first = connections().getFirst().connection;
    assertThatThrownBy(() -> first.push(Reply.ONE)).hasMessageContaining("outside its event loop");
    assertThat(all.getFirst().call("SET a b")).isEqualTo("+OK");
  }

  @Test
  void aStalledLoopDelaysNoWriteOfTheOthers() throws IOException {
    List<RespSocket> all = connectAll();
    stall(connections().getFirst());
    assertThat(all.get(1).call("SET a b")).isEqualTo("+OK");
    assertThat(all.get(1).call("HSET h f v")).isEqualTo(":1");
  }

  @Test
  void aPlainSetDoesNotNeedTheEngineLoop() throws IOException {
    List<RespSocket> all = connectAll();
    assertThat(all.getFirst().call("PING")).isEqualTo("+PONG"); // the engine has read its settings
    stall(connections().getLast());
    assertThat(all.getFirst().call("SET a b")).isEqualTo("+OK");
  }
}
