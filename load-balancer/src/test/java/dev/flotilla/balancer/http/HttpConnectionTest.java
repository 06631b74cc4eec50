package dev.flotilla.balancer.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests an HTTP connection on an embedded channel with a manual clock. */
final class HttpConnectionTest {
  private static final String HEAD = "POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: ";

  private final List<CompletableFuture<WebResponse>> handling = new ArrayList<>();
  private final AdmissionControl gate =
      TestGates.open(
          new NoGroups(),
          new AdmissionLimits(64, 64, MemoryPlan.forHeap(64 << 20), Duration.ofSeconds(5)),
          new SimpleMeterRegistry());
  private final Routes routes =
      new Routes(
          List.of(
              Route.operatorGet("/", _ -> new WebResponse(200)),
              Route.operatorGet("/livez", _ -> new WebResponse(200))
                  .withPrivilege(Privilege.ANYONE),
              query("/slow", this::later),
              Route.operatorGet(
                  "/stream", _ -> new WebResponse(200).chunks("a/b", new ChunkedBody())),
              Route.data("POST", "/echo", 1 << 20, HttpConnectionTest::echo),
              Route.data("GET", "/later", 0, this::later),
              Route.data("GET", "/caller", 0, HttpConnectionTest::caller)));
  private final TestConnection connection = new TestConnection(routes, gate);
  private final EmbeddedChannel channel = connection.channel;

  private static Route query(String path, Handler.Async handler) {
    return new Route("GET", path, 0, false, Privilege.OBSERVE, handler, WebResponse::problem);
  }

  private static CompletableFuture<WebResponse> echo(WebRequest request) {
    return CompletableFuture.completedFuture(
        new WebResponse(200).body("text/plain", ByteBuffer.wrap(request.body())));
  }

  private static CompletableFuture<WebResponse> caller(WebRequest request) {
    ByteBuffer name = StandardCharsets.US_ASCII.encode(request.caller().name());
    return CompletableFuture.completedFuture(new WebResponse(200).body("text/plain", name));
  }

  private CompletableFuture<WebResponse> later(WebRequest request) {
    CompletableFuture<WebResponse> response = new CompletableFuture<>();
    handling.add(response);
    return response;
  }

  @Test
  void aLargeBodyWaitsForMemory() {
    AdmissionControl busy =
        TestGates.open(new NoGroups(), TestGates.LIMITS, new SimpleMeterRegistry());
    Permit other = busy.tryAdmit(busy.connect("other"));
    other.bodyMemory().resize(busy.memory().plan().limit(Account.REQUESTS));
    try (TestConnection client = new TestConnection(routes, busy)) {
      client.send(HEAD + "100000\r\n\r\n" + "x".repeat(100_000));
      assertThat(client.received()).isEmpty();

      other.close();
      client.channel.runPendingTasks();

      assertThat(client.received()).startsWith("HTTP/1.1 200").endsWith("x".repeat(100_000));
    }
    assertThat(busy.memoryBytes()).isZero();
  }

  @Test
  void aBodyThatWaitsForMemoryIsCountedAndKeepsNoNetworkBuffer() {
    MemoryPool.Reservation others = gate.memory().open(Account.REQUESTS);
    others.resize(others.available());
    ByteBuf read =
        Unpooled.copiedBuffer(
            HEAD + "100000\r\n\r\n" + "x".repeat(64 << 10), StandardCharsets.US_ASCII);

    channel.writeInbound(read);

    assertThat(read.refCnt()).isZero();
    assertThat(gate.memory().usedBytes(Account.OPERATIONS)).isGreaterThan(64 << 10);
    others.close();
    channel.runPendingTasks();
    assertThat(gate.memory().usedBytes(Account.CONNECTIONS))
        .isEqualTo(AdmissionControl.SMALL_BYTES);
  }

  @Test
  void aRouteThatIgnoresTheTimeoutAlsoDoesSoWhileMemoryIsShort() {
    MemoryPool.Reservation others = gate.memory().open(Account.REQUESTS);
    others.resize(others.available());
    connection.send(HEAD + "100000\r\nX-Timeout: soon\r\n\r\n" + "x".repeat(100_000));

    others.close();
    channel.runPendingTasks();

    assertThat(connection.received()).startsWith("HTTP/1.1 200");
  }

  @Test
  void aClientThatGivesUpStopsWaitingForMemory() {
    Permit other = gate.tryAdmit(gate.connect("other"));
    other.bodyMemory().resize(gate.memory().plan().limit(Account.REQUESTS));
    connection.send(HEAD + "100000\r\n\r\n" + "x".repeat(100_000));

    connection.pass(1);
    connection.endInput();
    channel.runPendingTasks();

    assertThat(connection.received()).startsWith("HTTP/1.1 429");
    other.close();
  }

  @AfterEach
  void close() {
    connection.close();
  }

  @Test
  void aBodyThatIsAnnouncedAndNeverComesIsRefused() {
    send(HEAD + "1000\r\n\r\nx");
    pass(9);
    assertThat(received()).isEmpty();
    pass(2);
    assertThat(received()).startsWith("HTTP/1.1 408").contains("Connection: close");
    pass(11);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aChunkedUploadThatStallsHoldsWhatHasArrivedOnly() {
    send("POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nfffff\r\nx");
    assertThat(gate.memoryBytes()).isZero();
    pass(11);
    assertThat(received()).startsWith("HTTP/1.1 408");
  }

  @Test
  void aBodySentAtOneBytePerSecondTimesOut() {
    send(HEAD + "1000\r\n\r\n");
    for (int second = 0; second < 11; second++) {
      send("x");
      pass(1);
    }
    assertThat(received()).startsWith("HTTP/1.1 408");
  }

  @Test
  void aSlowButSteadyUploadDoesNotTimeOut() {
    int bytes = 1 << 20;
    send(HEAD + bytes + "\r\n\r\n");
    for (int sent = 0; sent < bytes; sent += 32 << 10) {
      pass(1);
      send("x".repeat(32 << 10));
    }
    assertThat(received()).startsWith("HTTP/1.1 200");
  }

  @Test
  void neitherStalledNorSlowRequestsKeepProbesOut() {
    String stalled = "GET /livez HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n";
    List<TestConnection> others = new ArrayList<>();
    try {
      for (String request : List.of(stalled, "GET /slow HTTP/1.1\r\nHost: x\r\n\r\n")) {
        for (int i = 0; i < 100; i++) {
          others.add(new TestConnection(routes, gate));
          others.getLast().send(request.getBytes(StandardCharsets.US_ASCII));
        }
        send("GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
        assertThat(received()).startsWith("HTTP/1.1 200");
      }
      assertThat(handling).hasSizeLessThan(100);
      assertThat(others.getLast().received()).startsWith("HTTP/1.1 429");
    } finally {
      others.forEach(TestConnection::close);
    }
  }

  @Test
  void oneCallerGetsAShareOfTheConnections() {
    HttpOptions options = HttpOptions.of("127.0.0.1", 0, Duration.ZERO);
    Routes none = new Routes(List.of());
    try (HttpConnections connections =
        new HttpConnections(options, none, gate, new SimpleMeterRegistry())) {
      EmbeddedChannel first = served(connections);
      for (int i = 1; i < HttpConnections.MAX_CALLER_CONNECTIONS; i++) {
        assertThat(served(connections).isOpen()).isTrue();
      }
      assertThat(served(connections).isOpen()).isFalse();
      first.close();
      assertThat(served(connections).isOpen()).isTrue();
    }
  }

  private static EmbeddedChannel served(HttpConnections connections) {
    EmbeddedChannel channel = new EmbeddedChannel();
    connections.serve(channel, HttpConnections.MAX_LINE_BYTES);
    return channel;
  }

  @Test
  void anIdleConnectionOutlivesTheProxyInFrontOfIt() {
    send(HEAD + "2\r\n\r\nok");
    assertThat(received()).startsWith("HTTP/1.1 200").doesNotContain("Connection:");
    pass(70);
    send(HEAD + "2\r\n\r\nok");
    assertThat(received()).startsWith("HTTP/1.1 200");
    pass(86);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aHandlerHasItsOwnTimeout() {
    send("GET /later HTTP/1.1\r\nHost: x\r\n\r\n");
    pass(60);
    handling.getFirst().complete(new WebResponse(204));
    channel.runPendingTasks();
    assertThat(received()).startsWith("HTTP/1.1 204").doesNotContain("Content-Length");
  }

  @Test
  void pipelinedRequestsAreHandledOneAfterTheOther() {
    send("GET /later HTTP/1.1\r\nHost: x\r\n\r\n".repeat(3) + HEAD + "2\r\n\r\nok");
    for (int i = 0; i < 3; i++) {
      assertThat(handling).hasSize(i + 1);
      handling.get(i).complete(new WebResponse(204));
      channel.runPendingTasks();
      assertThat(received()).startsWith("HTTP/1.1 204");
    }
    assertThat(handling).hasSize(3);
  }

  /** The client half-closes after sending, as {@code printf ... | nc} does. */
  @Test
  void aCallerThatHasSentAllStillGetsItsResponses() {
    send(HEAD + "2\r\n\r\nok" + "GET /later HTTP/1.1\r\nHost: x\r\n\r\n");
    assertThat(received()).endsWith("ok");
    connection.endInput();
    handling.getFirst().complete(new WebResponse(204));
    channel.runPendingTasks();
    assertThat(received()).startsWith("HTTP/1.1 204");
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aRefusedRequestIsReadToItsEndSoThatTheCallerSeesWhy() {
    send(HEAD + "2000000\r\n\r\n" + "x".repeat(1_000));
    assertThat(received()).startsWith("HTTP/1.1 413").contains("Connection: close");
    send("x".repeat(1_000_000));
    assertThat(channel.isOpen()).isTrue();
    send("x".repeat(999_000));
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aDisconnectReleasesTheMemoryOfAPartialBody() {
    send(HEAD + "500000\r\n\r\n" + "x".repeat(400_000));
    assertThat(gate.memoryBytes())
        .isEqualTo(Permit.COPIES * (500_000L - AdmissionControl.SMALL_BYTES));
    channel.close();
    assertThat(gate.memoryBytes()).isZero();
  }

  @Test
  void compressedBodiesAreRefusedAndNotStored() {
    send("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Encoding: gzip\r\nContent-Length: 1\r\n\r\nx");
    assertThat(received()).startsWith("HTTP/1.1 415");
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void absoluteFormTargetsAndOptionsAsteriskAreServed() {
    send("GET http://x/caller?a=b HTTP/1.1\r\nHost: x\r\n\r\n");
    assertThat(received()).startsWith("HTTP/1.1 200");
    send("OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n");
    assertThat(received()).startsWith("HTTP/1.1 204").contains("Allow: GET");
  }

  @Test
  void theCallerBehindAProxyIsTheLastForwardedForAddress() {
    send("GET /caller HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: 1.1.1.1, 10.0.0.7\r\n\r\n");
    assertThat(received()).endsWith("10.0.0.7");
    String forged = "X-Forwarded-For: 1.1.1.1\r\n";
    send("GET /caller HTTP/1.1\r\nHost: x\r\n" + forged + "X-Forwarded-For: 10.0.0.7\r\n\r\n");
    assertThat(received()).endsWith("10.0.0.7");
    send("GET /caller HTTP/1.1\r\nHost: x\r\n\r\n");
    assertThat(received()).endsWith("proxy");
  }

  /** Otherwise the caller may send its next request while the connection closes. */
  @Test
  void aHeadRequestForAStreamIsAnsweredWithConnectionClose() {
    send("HEAD /stream HTTP/1.1\r\nHost: x\r\n\r\n");
    assertThat(received()).startsWith("HTTP/1.1 200").contains("Connection: close");
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void malformedRequestsAreToldWhatIsWrong() {
    send("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: abc\r\n\r\n");
    assertThat(received()).startsWith("HTTP/1.1 400").contains("abc").contains("not_applied");
    try (TestConnection next = new TestConnection(routes, gate)) {
      next.send("GET /a b HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      assertThat(next.received()).startsWith("HTTP/1.1 400").contains("blank in the path as %20");
    }
  }

  private void send(String text) {
    connection.send(text);
  }

  private void pass(int seconds) {
    connection.pass(seconds);
  }

  private String received() {
    return connection.received();
  }
}
