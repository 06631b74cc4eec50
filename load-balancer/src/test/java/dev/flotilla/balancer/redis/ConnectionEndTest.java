package dev.flotilla.balancer.redis;

import static dev.flotilla.balancer.redis.TestRedisPort.await;
import static dev.flotilla.testing.RespSocket.CLOSED;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests what happens to commands and replies when either side closes the connection or a command is
 * rejected.
 */
@Tag("slow")
@ParameterizedClass(name = "{0} event loops")
@ValueSource(ints = {1, 4})
final class ConnectionEndTest {
  private final TestRedisPort port;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.flotilla.balancer.redis");
  private final List<String> log = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (event.getLevel().isGreaterOrEqual(ch.qos.logback.classic.Level.INFO)) {
            log.add(event.getFormattedMessage());
          }
        }
      };

  ConnectionEndTest(int eventLoops) {
    port = new TestRedisPort(eventLoops);
  }

  @BeforeEach
  void listen() {
    appender.start();
    logger.addAppender(appender);
  }

  @AfterEach
  void allIsGivenBack() throws Exception {
    logger.detachAppender(appender);
    port.close();
    threads.close();
    assertThat(log).noneMatch(line -> line.contains("unexpectedly"));
    assertThat(port.gate().memoryBytes()).isZero();
    assertThat(port.gauge("flotilla_balancer_in_flight")).isZero();
    assertThat(port.gauge("flotilla_balancer_waiting")).isZero();
  }

  /** Connects a client with a small send buffer. */
  private RespSocket narrow() throws IOException {
    Socket socket = new Socket();
    socket.setSendBufferSize(128 << 10);
    return port.connect(socket);
  }

  private static String sets(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> command("SET", "k" + i, "v"))
        .collect(Collectors.joining());
  }

  private void awaitBlocked(int clients) {
    await(() -> port.gauge("flotilla_balancer_waiting") == clients);
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 20_000})
  void aPipelineThatEndsWithItsInputGetsEveryReply(int commands) throws IOException {
    RespSocket client = port.connect().write(sets(commands));
    client.socket().shutdownOutput();
    assertThat(client.readAll()).hasSize(commands).containsOnly("+OK");
  }

  @Test
  void theCommandsOfAClientThatHasGoneStillRun() throws IOException {
    RespSocket client = port.connect().write("get slow\r\n" + sets(1_000));
    await(() -> !port.requests.isEmpty());
    client.close();
    port.slow.complete(new KvAnswer.Absent(1, 1));
    await(() -> port.writtenKeys() == 1_000);
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000, 200_000})
  void aBlockedClientThatHasGoneIsNoticedBehindAnyPipeline(int pings) throws Exception {
    RespSocket client = port.connect();
    Future<?> writing =
        threads.submit(() -> client.write("blpop queue 0\r\n" + command("PING").repeat(pings)));
    awaitBlocked(1);
    await(writing::isDone);
    client.close();
    awaitBlocked(0);
  }

  @Test
  void tooMuchBehindABlockedCommandEndsItWithAnErrorThatNamesTheLimit() throws Exception {
    RespSocket client = port.connect();
    Future<?> writing =
        threads.submit(() ->
            client.write(
                "blpop queue 0\r\n" + command("SET", "k", "v".repeat(100_000)).repeat(300)));
    assertThat(client.readAll()).singleElement().asString().startsWith("-ERR").contains("8 MiB");
    writing.get();
    assertThat(port.writtenKeys()).isZero();
    assertThat(log).singleElement().asString().contains("event=redis-connection-closed", "8 MiB");
  }

  @Test
  void manyLargeRepliesMayBeReadAfterAllCommandsAreWritten() throws Exception {
    port.large = ByteString.copyFrom(new byte[10_000]);
    RespSocket client = narrow();
    Future<?> writing =
        threads.submit(
            () -> client.write(command("GET", "k".repeat(100) + "/large").repeat(30_000)));
    await(writing::isDone);
    for (int i = 0; i < 30_000; i++) {
      assertThat(client.read()).startsWith("$10000");
    }
  }

  @Test
  void aPipelineBeyondAllLimitsEndsWithAnErrorThatNamesThem() throws Exception {
    RespSocket client = narrow();
    Future<?> writing =
        threads.submit(() -> client.write(command("ECHO", "v".repeat(100_000)).repeat(1_000)));
    await(() -> port.gate().memoryBytes() > 31 << 20);
    await(() -> {
      port.pass(port.dropped("slow") == 0 ? 1 : 0);
      return writing.isDone();
    });

    List<String> replies = client.readAll();
    assertThat(replies.getLast()).startsWith("-ERR").contains("replies", "10 seconds");
    assertThat(replies.subList(0, replies.size() - 1))
        .isNotEmpty()
        .allMatch(reply -> reply.startsWith("$100000"));
    assertThat(log).singleElement().asString().contains("reason=slow", "10 seconds");
  }

  /**
   * A client writes the whole pipeline before reading, so the rest of it may arrive after the
   * rejection.
   */
  @Test
  void theRestOfARefusedPipelineIsRefusedHoweverLateItArrives() throws Exception {
    port.followsValueLimit = true; // a large value is refused while the limit is unknown
    String rest = sets(2);
    String pipeline = RespSocket.command("SET", "large", "x".repeat(2 << 20)) + rest;
    int cut = pipeline.length() - rest.length() * 3 / 4;
    RespSocket client = port.connect().write(pipeline.substring(0, cut));
    await(() -> {
      port.pass(1);
      return port.registry
              .counter("flotilla_redis_commands", "family", "string", "outcome", "error")
              .count()
          > 0;
    });
    await(() -> client.socket().getInputStream().available() > 0);
    port.gate().updateValueLimit(4 << 20);

    client.write(pipeline.substring(cut));

    assertThat(List.of(client.read(), client.read(), client.read()))
        .allMatch(reply -> reply.startsWith("-TRYAGAIN"));
    assertThat(port.writtenKeys()).isZero();
    assertThat(client.call("SET a b")).isEqualTo("+OK");
  }

  @Test
  void aSubscriptionThatIsRefusedForOverloadGetsNoReply() throws Exception {
    RespSocket client = port.connect();
    Runnable giveBack = port.takeMemory();
    Future<String> reply = threads.submit(() -> client.call("SUBSCRIBE " + "a".repeat(400_000)));
    await(() -> {
      port.pass(1);
      return reply.isDone();
    });
    assertThat(reply.get()).isEqualTo(CLOSED);
    giveBack.run();
  }

  /** go-redis and redis-py would send the answered part of the pipeline again. */
  @Test
  void aStopDoesNotCutAPipelineThatHasArrived() throws Exception {
    RespSocket idle = port.connect();
    RespSocket client = port.connect().write("get slow\r\n" + sets(100));
    await(() -> !port.requests.isEmpty());
    Future<?> stop = threads.submit(port.port()::close);
    assertThat(idle.read()).isEqualTo(CLOSED);
    port.slow.complete(new KvAnswer.Absent(1, 1));
    assertThat(client.readAll()).hasSize(101);
    client.close();
    stop.get();
  }

  /** The client library would resend a command that got no reply. */
  @Test
  void aSubscriberThatHasMissedMessagesStillGetsTheRepliesToItsCommands() throws IOException {
    RespSocket client = port.connect().write("get slow\r\n");
    await(() -> !port.requests.isEmpty());
    port.onConnection(
        connection -> connection.disconnect(Subscriber.DisconnectReason.MISSED_MESSAGES));
    port.slow.complete(new KvAnswer.Absent(1, 1));
    assertThat(client.readAll()).containsExactly("$-1");
    assertThat(log).singleElement().asString().contains("reason=missed_messages");
  }

  @Test
  void commandsThatDidNotRunAreCountedApart() throws IOException {
    RespSocket client = port.connect();
    client.call("GET");
    client.call("GET a");
    client.call("ECHO");
    client.call("SET a b c");
    assertThat(client.call("INFO commandstats"))
        .containsPattern("cmdstat_get:calls=1,\\S*rejected_calls=1,failed_calls=0")
        .containsPattern(
            "cmdstat_echo:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0")
        .containsPattern("cmdstat_set:calls=1,\\S*rejected_calls=0,failed_calls=1");
  }
}
