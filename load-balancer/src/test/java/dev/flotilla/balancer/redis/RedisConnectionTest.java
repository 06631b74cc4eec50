package dev.flotilla.balancer.redis;

import static dev.flotilla.balancer.redis.TestRedisPort.await;
import static dev.flotilla.testing.RespSocket.CLOSED;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests clients that send oversized, slow or malformed input, do not read replies, or disconnect.
 */
@Tag("slow")
@ParameterizedClass(name = "{0} event loops")
@ValueSource(ints = {1, 4})
final class RedisConnectionTest {
  private static final String LONG_ARGUMENT =
      "an argument that is no value exceeds the fixed limit of 8388608 bytes";
  private static final String MEBIBYTE = "v".repeat(1 << 20);

  private final TestRedisPort port;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  RedisConnectionTest(int eventLoops) {
    port = new TestRedisPort(eventLoops);
  }

  @AfterEach
  void allIsGivenBack() throws Exception {
    port.close();
    threads.close();
    assertThat(port.gate().memoryBytes()).isZero();
    assertThat(port.gauge("flotilla_balancer_in_flight")).isZero();
    assertThat(port.gauge("flotilla_balancer_waiting")).isZero();
    assertThat(port.gauge("flotilla_redis_connections")).isZero();
  }

  /** Connects a client with a small receive buffer. */
  private RespSocket narrow() throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(32 << 10);
    return port.connect(socket);
  }

  /** Returns once the port has read all that was sent before. */
  private void awaitReceived(RespSocket asking, long bytes) {
    Pattern field = Pattern.compile("total_net_input_bytes:(\\d+)");
    AtomicLong asked = new AtomicLong();
    await(() -> {
      Matcher found = field.matcher(asking.call("INFO stats"));
      long own = asked.addAndGet(command("INFO", "stats").length());
      return found.find() && Long.parseLong(found.group(1)) - own >= bytes;
    });
  }

  /** Exhausts the caller's memory budget in admission control, as its other requests would. */
  private Permit fillTheGate() throws IOException {
    port.port();
    Permit permit = port.gate().newUncountedPermit(port.gate().connect("127.0.0.1"));
    assertThat(permit.bodyMemory().tryAdd(32 << 20)).isTrue();
    return permit;
  }

  @Test
  void aClientThatEndsItsSideStillGetsItsReplies() throws IOException {
    RespSocket client = port.connect().write("client id\r\nget a\r\nunfinished");
    client.socket().shutdownOutput();
    assertThat(client.readAll()).containsExactly(":1", "$-1");
  }

  @Test
  void aProtocolErrorComesAfterTheEarlierReplies() throws IOException {
    RespSocket client = port.connect().write("get slow\r\n*1\r\nx" + "y".repeat(100_000));
    await(() -> port.dropped("protocol") == 1);
    port.slow.complete(new KvAnswer.Absent(1, 1));
    assertThat(client.readAll())
        .containsExactly("$-1", "-ERR Protocol error: expected '$', got 'x'");
  }

  @Test
  void aBrowserCannotSendCommands() throws IOException {
    assertThat(port.connect().write("POST / HTTP/1.1\r\nHost: a\r\n\r\nset a b\r\n").readAll())
        .isEmpty();
    assertThat(port.requests).isEmpty();
  }

  @Test
  void anOversizedCommandIsRefusedBeforeItArrives() throws IOException {
    RespSocket client = port.connect();
    assertThat(client.write("*2\r\n$4\r\necho\r\n$" + (9 << 20) + "\r\n").read())
        .isEqualTo("-ERR " + LONG_ARGUMENT);
    client.write(MEBIBYTE.repeat(9) + "\r\n");
    assertThat(client.call("PING")).isEqualTo("+PONG");
  }

  @Test
  void anOversizedCommandSpoilsAMultiAndExecNamesTheLimit() throws IOException {
    RespSocket client = port.connect();
    client.call("MULTI");
    client.call("SET a b");
    assertThat(client.write("*2\r\n$4\r\necho\r\n$" + (9 << 20) + "\r\n").read())
        .isEqualTo("+QUEUED");
    client.write(MEBIBYTE.repeat(9) + "\r\n");
    assertThat(client.call("EXEC"))
        .isEqualTo("-EXECABORT Transaction discarded because of: " + LONG_ARGUMENT);
    assertThat(port.requests).isEmpty();
  }

  @Test
  void aSlowCommandIsEndedAndAnIdleConnectionIsNot() throws IOException {
    RespSocket idle = port.connect();
    String beginning = "*2\r\n$4\r\necho\r\n$1000000\r\nabc";
    RespSocket slow = port.connect().write(beginning);
    awaitReceived(idle, beginning.length());
    assertThat(port.gate().memoryBytes()).as("for the announced length").isZero();
    port.pass(9);
    assertThat(port.dropped("slow")).isZero();
    slow.write("d");
    port.pass(2);
    assertThat(slow.readAll())
        .containsExactly("-ERR Protocol error: the command arrived too slowly");
    port.pass(100);
    assertThat(idle.call("PING")).isEqualTo("+PONG");
  }

  @Test
  void aWholePipelineMayBeWrittenBeforeAnyReplyIsRead() throws IOException {
    String value = "v".repeat(10_000);
    RespSocket client = narrow();
    for (int i = 0; i < 2_000; i++) {
      client.write(command("ECHO", i + value));
    }
    for (int i = 0; i < 2_000; i++) {
      assertThat(client.read()).endsWith(" " + i + value);
    }
  }

  @Test
  void aClientThatNeverReadsIsStoppedAndThenDroppedWhileOthersGoOn() throws IOException {
    RespSocket deaf = narrow();
    Future<?> writing =
        threads.submit(() -> {
          while (true) {
            deaf.write(command("ECHO", "v".repeat(100_000)));
          }
        });
    await(() -> port.gate().memoryBytes() > 31 << 20);
    assertThat(port.connect().call("SET a b")).isEqualTo("+OK");
    await(() -> {
      port.pass(1);
      return writing.isDone();
    });
    assertThat(port.dropped("slow")).isOne();
    assertThatThrownBy(writing::get).hasCauseInstanceOf(IOException.class);
    assertThat(port.dropped("memory")).isZero();
    assertThat(port.gate().memoryBytes()).isZero();
  }

  @Test
  void repliesBeyondAllMemoryCloseTheConnectionThatHasThem() throws IOException {
    RespSocket deaf = narrow();
    deaf.call("PING");
    RespSocket other = port.connect();
    Reply message = Reply.bulk(MEBIBYTE);
    port.onConnection(connection -> IntStream.range(0, 80).forEach(_ -> connection.push(message)));
    await(() -> port.dropped("memory") == 1);
    assertThat(other.call("PING")).isEqualTo("+PONG");
  }

  @Test
  void aConnectionWithNoEvictIsClosedLast() throws IOException {
    RespSocket spared = narrow();
    spared.call("CLIENT NO-EVICT ON");
    narrow().call("PING");
    Reply message = Reply.bulk(MEBIBYTE);
    RedisClient other = port.clients().getLast();
    try (Permit _ = fillTheGate()) {
      port.onConnection(
          connection -> IntStream.range(0, 28).forEach(_ -> connection.push(message)));
      TestRedisPort.onLoopOf(
          other, connection -> IntStream.range(0, 20).forEach(_ -> connection.push(message)));
      await(() -> !other.channel.isOpen());
      assertThat(port.dropped("memory")).isOne();
      port.onConnection(
          connection -> IntStream.range(0, 28).forEach(_ -> connection.push(message)));
      await(() -> port.dropped("memory") == 2);
    }
  }

  @Test
  void aReadWhoseReplyFindsNoMemoryWaitsOrIsRefusedAndClosesNobody() throws IOException {
    port.large = ByteString.copyFrom(new byte[12 << 20]);
    try (Permit _ = fillTheGate()) {
      List<RespSocket> unread = List.of(narrow(), narrow(), narrow(), narrow());
      for (RespSocket client : unread) {
        client.write("get large\r\n");
        await(() -> client.socket().getInputStream().available() > 0);
      }
      String pipelined = narrow().write("get large\r\nget a\r\n").read();
      assertThat(pipelined.substring(0, Math.min(80, pipelined.length())))
          .isEqualTo("-TRYAGAIN the balancer has no memory for the reply");
      RespSocket alone = narrow().write("get large\r\n");
      await(() -> port.gate().memory().reserve().requests() > 0);
      for (RespSocket client : List.of(unread.getLast(), alone, unread.get(1), unread.get(2))) {
        assertThat(client.read().length()).isGreaterThan(12 << 20);
      }
      assertThat(port.dropped("memory")).isZero();
      port.pass(11);
      assertThat(port.dropped("slow")).as("the one that still has not read").isEqualTo(1);
    }
  }

  @Test
  void watchedKeysAreCountedUntilTheyAreForgotten() throws IOException {
    RespSocket client = port.connect();
    for (int i = 0; i < 50; i++) {
      assertThat(client.call("WATCH " + i + "k".repeat(4_000))).isEqualTo("+OK");
    }
    assertThat(client.call("DISCARD")).isEqualTo("-ERR DISCARD without MULTI");
    client.call("PING");
    assertThat(port.gate().memoryBytes()).isGreaterThan(150_000);
    client.call("UNWATCH");
    await(() -> port.gate().memoryBytes() == 0);
  }

  @Test
  void aReplyThatCouldNeverFitBecomesAnError() throws IOException {
    RespSocket client = port.connect();
    client.call("HELLO 3");
    port.onConnection(connection -> {
      connection.push(Reply.array(Collections.nCopies(40, Reply.bulk(MEBIBYTE))));
      connection.push(new Reply.Push(List.of(Reply.ONE)));
    });
    assertThat(client.read()).startsWith("-ERR the command has run, but its reply takes more than");
    assertThat(client.read()).isEqualTo(">1 :1");
  }

  @Test
  void largeCommandsThatHaveEachArrivedInPartAllFinish() throws Exception {
    String whole = command("CLIENT", "SETNAME", MEBIBYTE);
    int cut = whole.length() / 2;
    List<RespSocket> clients = new ArrayList<>();
    try (Permit others = fillTheGate()) {
      others.bodyMemory().adjust(-(4 << 20));
      List<Future<RespSocket>> halves = new ArrayList<>();
      for (int i = 0; i < 12; i++) {
        RespSocket client = port.connect();
        halves.add(threads.submit(() -> client.write(whole.substring(0, cut))));
        clients.add(client);
      }
      await(() -> port.gate().memory().reserve().requests() > 0);
      List<Future<String>> replies = new ArrayList<>();
      for (Future<RespSocket> half : halves) {
        replies.add(threads.submit(() -> half.get().write(whole.substring(cut)).read()));
      }
      for (Future<String> reply : replies) {
        assertThat(reply.get()).startsWith("-ERR Client names");
      }
    }
    assertThat(clients.getFirst().call("PING")).isEqualTo("+PONG");
  }

  @Test
  void aCommandThatGetsNoMemoryInTimeIsRefusedAndTheNextOneServed() throws Exception {
    try (Permit _ = fillTheGate()) {
      // An open MULTI holds on to the memory that it borrowed for a large command.
      RespSocket borrower = port.connect();
      borrower.call("MULTI");
      assertThat(borrower.call("ECHO " + MEBIBYTE)).isEqualTo("+QUEUED");
      RespSocket client = port.connect();
      Future<String> reply = threads.submit(() -> client.call("ECHO " + MEBIBYTE));
      await(() -> {
        port.pass(1);
        return reply.isDone();
      });
      assertThat(reply.get()).isEqualTo("-TRYAGAIN the balancer has no memory for the command");
      assertThat(client.call("PING")).isEqualTo("+PONG");
    }
  }

  /** Otherwise the following MULTI would run without the protection of the WATCH. */
  @Test
  void aWatchThatGetsNoMemoryForItsRestClosesItsConnection() throws Exception {
    try (Permit _ = fillTheGate()) {
      RespSocket borrower = port.connect();
      borrower.call("MULTI");
      assertThat(borrower.call("ECHO " + MEBIBYTE)).isEqualTo("+QUEUED");
      RespSocket client = port.connect();
      Future<String> reply =
          threads.submit(() -> client.call("WATCH" + (" " + "k".repeat(4_000)).repeat(250)));
      await(() -> {
        port.pass(1);
        return reply.isDone();
      });
      assertThat(reply.get()).isEqualTo("-TRYAGAIN the balancer has no memory for the command");
      assertThat(client.call("MULTI")).isEqualTo(RespSocket.CLOSED);
    }
  }

  @Test
  void theQueueOfAMultiIsCountedUntilItEnds() throws IOException {
    RespSocket client = port.connect();
    client.call("MULTI");
    client.call("ECHO " + MEBIBYTE);
    client.call("ECHO " + MEBIBYTE);
    client.call("PING");
    assertThat(port.gate().memoryBytes()).isGreaterThan(2_000_000);
    client.call("DISCARD");
    await(() -> port.gate().memoryBytes() == 0);
  }

  @Test
  void aSlowCommandKeepsNoOtherConnectionOut() throws Exception {
    RespSocket first = port.connect().write("get slow\r\n");
    await(() -> port.gauge("flotilla_balancer_in_flight") == 1);
    RespSocket second = port.connect();
    assertThat(second.call("PING")).isEqualTo("+PONG");
    assertThat(second.call("GET a")).isEqualTo("$-1");
    port.slow.complete(new KvAnswer.Absent(1, 1));
    assertThat(first.read()).isEqualTo("$-1");
  }

  @Test
  void aLargeElementWaitsForTheClustersLimitAndIsThenRefusedForNow() throws Exception {
    port.followsValueLimit = true;
    String push = "RPUSH list " + MEBIBYTE + MEBIBYTE;
    RespSocket client = port.connect();
    Future<String> refused = threads.submit(() -> client.call(push));
    await(() -> {
      port.pass(1);
      return refused.isDone();
    });
    assertThat(refused.get())
        .isEqualTo("-TRYAGAIN the balancer has not read the cluster's limit of a value yet");
    assertThat(port.writtenKeys()).isZero();

    RespSocket other = port.connect();
    assertThat(other.call("SET a b")).isEqualTo("+OK");
    String script = "return redis.call('RPUSH', KEYS[1], string.rep('x', 2097152))";
    assertThat(other.write(RespSocket.command("EVAL", script, "1", "list")).read())
        .contains("exceeds the limit of 1048576 bytes");

    port.gate().updateValueLimit(1 << 20);
    assertThat(other.call(push)).startsWith("-ERR an element exceeds the limit of 1048576 bytes");
    port.gate().updateValueLimit(4 << 20);
    assertThat(other.call(push)).isEqualTo(":1");
  }

  @Test
  void aNewBalancerHoldsWritesUntilItKnowsTheLimitOfAValue() throws Exception {
    port.followsValueLimit = true;
    RespSocket client = port.connect();
    String script = "return redis.call('RPUSH', KEYS[1], string.rep('x', 2097152))";
    client.write(RespSocket.command("GET", "a") + RespSocket.command("EVAL", script, "1", "list"));
    assertThat(client.read()).isEqualTo("$-1");
    port.gate().updateValueLimit(4 << 20);
    assertThat(client.read()).isEqualTo(":1");
  }

  /**
   * Otherwise the client would assume that the MULTI has ended, and get QUEUED for every later
   * command.
   */
  @Test
  void anExecThatIsRefusedForOverloadClosesItsConnection() throws Exception {
    RespSocket client = port.connect();
    client.call("MULTI");
    assertThat(client.call("SET a 1")).isEqualTo("+QUEUED");
    Runnable giveBack = port.takeMemory();
    // The argument makes the command large enough to wait for memory.
    Future<String> refused = threads.submit(() -> client.call("EXEC " + "x".repeat(400_000)));
    await(() -> {
      port.pass(1);
      return refused.isDone();
    });
    assertThat(refused.get()).isEqualTo("-TRYAGAIN the balancer has no memory for the command");
    giveBack.run();
    assertThat(client.call("GET a")).isEqualTo(RespSocket.CLOSED);
  }

  @Test
  void anAddressHasAQuarterOfTheConnections() throws IOException {
    port.maxConnections = 4;
    RespSocket first = port.connect();
    first.call("PING");
    assertThat(port.connect().readAll()).containsExactly("-ERR max number of clients reached");
    first.close();
    await(() -> port.gauge("flotilla_redis_connections") == 0);
    assertThat(port.connect().call("PING")).isEqualTo("+PONG");
  }

  @Test
  void aTrustedProxyMayHaveAll() throws IOException {
    port.maxConnections = 4;
    port.proxies = Set.of("127.0.0.1");
    for (int i = 0; i < 4; i++) {
      assertThat(port.connect().call("PING")).isEqualTo("+PONG");
    }
    assertThat(port.connect().readAll()).containsExactly("-ERR max number of clients reached");
  }

  @Test
  void aStopAnswersWhatItHasTakenAndTakesNoMore() throws Exception {
    RespSocket idle = port.connect();
    RespSocket busy = port.connect().write("get slow\r\n");
    await(() -> port.requests.size() == 1);
    Future<?> stop = threads.submit(port.port()::close);
    assertThat(idle.read()).isEqualTo(CLOSED);
    port.pass(1); // the stop has reached every connection
    busy.write("set a b\r\n");
    port.slow.complete(new KvAnswer.Absent(1, 1));
    assertThat(busy.readAll()).containsExactly("$-1");
    busy.close();
    stop.get();
    assertThat(port.requests).hasSize(1);
  }

  @Test
  void aStopClosesABlockedConnectionWithoutPretendingATimeout() throws Exception {
    RespSocket client = port.connect().write("blpop queue 0\r\nset a b\r\n");
    await(() -> port.gauge("flotilla_balancer_waiting") == 1);
    Future<?> stop = threads.submit(port.port()::close);
    assertThat(client.readAll()).isEmpty();
    client.close();
    stop.get();
    assertThat(port.requests).noneMatch(KvRequest.Write.class::isInstance);
  }

  @Test
  void aBlockedCommandCountsAsWaitingAndEndsWithItsClient() throws IOException {
    RespSocket client = port.connect().write("blpop queue 0\r\n");
    await(() -> port.gauge("flotilla_balancer_waiting") == 1);
    assertThat(port.gauge("flotilla_balancer_in_flight")).isZero();
    RespSocket other = port.connect();
    assertThat(other.call("INFO clients")).contains("blocked_clients:1");
    client.close();
    await(() -> other.call("INFO clients").contains("blocked_clients:0"));
  }

  @Test
  void anotherClientUnblocksIt() throws IOException {
    RespSocket client = port.connect().write("blpop queue 0\r\nping\r\n");
    await(() -> port.gauge("flotilla_balancer_waiting") == 1);
    RespSocket other = port.connect();
    assertThat(other.call("CLIENT UNBLOCK 2")).isEqualTo(":0");
    assertThat(other.call("CLIENT UNBLOCK 1")).isEqualTo(":1");
    assertThat(List.of(client.read(), client.read())).containsExactly("*-1", "+PONG");
    await(() -> port.gauge("flotilla_balancer_waiting") == 0);
  }

  @Test
  void aSubscriberHasAModeOfItsOwnUntilItResets() throws IOException {
    RespSocket client = port.connect().write("subscribe a b\r\nping\r\n");
    assertThat(List.of(client.read(), client.read(), client.read()))
        .containsExactly("*3 $9 subscribe $1 a :1", "*3 $9 subscribe $1 b :2", "*2 $4 pong $0 ");
    RespSocket other = port.connect();
    assertThat(other.call("CLIENT LIST TYPE pubsub")).contains("flags=P db=0 sub=2 psub=0");
    assertThat(other.call("INFO stats")).contains("pubsub_channels:2");
    assertThat(other.call("PUBSUB CHANNELS")).isEqualTo("*2 $1 a $1 b");
    assertThat(client.call("HELLO 3")).startsWith("-ERR Can't execute 'hello'");
    assertThat(client.call("RESET")).isEqualTo("+RESET");
    assertThat(other.call("PUBSUB CHANNELS")).isEqualTo("*0");
  }
}
