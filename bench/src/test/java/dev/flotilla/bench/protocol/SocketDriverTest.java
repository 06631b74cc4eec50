package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import dev.flotilla.bench.fake.AnswerList;
import dev.flotilla.bench.fake.FakeFormService;
import dev.flotilla.bench.fake.FakeHttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, unit = TimeUnit.SECONDS)
class SocketDriverTest {

  private static final LoadOperation SET = new LoadOperation.Set(bytes("k"), bytes("v"));
  private static final LoadOperation GET = new LoadOperation.Get(bytes("k"), bytes("v"), 1);

  private final AnswerList answers = new AnswerList();
  private FakeFormService service;

  @BeforeEach
  void start() throws IOException {
    service = new FakeFormService(3);
  }

  @AfterEach
  void stop() throws IOException {
    service.close();
  }

  private SocketDriver<?> driver(int connections) {
    return driver(service.address(), connections, TimeUnit.SECONDS.toNanos(20));
  }

  private static SocketDriver<?> driver(
      InetSocketAddress server, int connections, long timeoutNanos) {
    return new SocketDriver<>(server, connections, new FormProtocol("x"), timeoutNanos);
  }

  @Test
  void aConnectionIsKept() throws Exception {
    try (SocketDriver<?> driver = driver(1)) {
      answers.one(driver, SET);
      for (int i = 0; i < 50; i++) {
        answers.one(driver, GET);
      }
      assertThat(answers.failed).isEmpty();
      assertThat(service.http().acceptedConnections()).isEqualTo(1);
      assertThat(driver.reconnects()).isZero();
      assertThat(answers.groups).allMatch(group -> group >= 1 && group <= 3);
    }
  }

  @Test
  void allConnectionsAreServedAtOnce() throws Exception {
    try (SocketDriver<?> driver = driver(20)) {
      for (int connection = 0; connection < 20; connection++) {
        driver.submit(connection, SET);
      }
      answers.await(driver, 20);
      assertThat(answers.succeeded).hasSize(20);
      assertThat(service.http().acceptedConnections()).isEqualTo(20);
    }
  }

  @Test
  void aConnectionTakesOneOperationAtATime() {
    service.intercept((_, _) -> new FakeHttpServer.Silence());
    try (SocketDriver<?> driver = driver(1)) {
      driver.submit(0, SET);
      assertThatThrownBy(() -> driver.submit(0, SET)).isInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void largeValuesTravelWhole() throws Exception {
    String large = "v".repeat(300_000);
    try (SocketDriver<?> driver = driver(1)) {
      answers.one(driver, new LoadOperation.Set(bytes("k"), bytes(large)));
      answers.one(driver, new LoadOperation.Get(bytes("k"), bytes("vv"), large.length()));
      assertThat(answers.failed).isEmpty();
    }
  }

  @Test
  void connectsAgainWhenTheServerSaidItCloses() throws Exception {
    service.intercept((_, _) ->
        new FakeHttpServer.RawThenClose(
            bytes(
                "HTTP/1.1 200 \r\nConnection: close\r\nContent-Length: 38\r\n\r\n"
                    + "{\"response\":\"\",\"error_code\":\"SUCCESS\"}")));
    try (SocketDriver<?> driver = driver(1)) {
      answers.one(driver, SET);
      answers.one(driver, SET);
      answers.one(driver, SET);
      assertThat(answers.failed).isEmpty();
      assertThat(driver.reconnects()).isEqualTo(2);
    }
  }

  @Test
  void aConnectionClosedWhileIdleIsNoFailure() throws Exception {
    try (SocketDriver<?> driver = driver(1)) {
      answers.one(driver, SET);
      service.http().closeConnections();
      // The close has reached this side when the server's call returns; a poll sees it.
      driver.poll(TimeUnit.SECONDS.toNanos(1), answers);
      answers.one(driver, SET);
      assertThat(answers.failed).isEmpty();
      assertThat(driver.reconnects()).isEqualTo(1);
    }
  }

  @Test
  void aResetIsAnUnknownOutcomeAndTheConnectionIsMadeAgain() throws Exception {
    service.intercept((_, _) -> new FakeHttpServer.Reset());
    try (SocketDriver<?> driver = driver(1)) {
      answers.one(driver, SET);
      assertThat(answers.failed).extracting(OperationFailure::code).containsExactly("CONNECTION");
      assertThat(answers.failed)
          .extracting(OperationFailure::effect)
          .containsExactly(Effect.UNKNOWN);
      service.intercept((request, fake) -> fake.serve(request));
      answers.one(driver, SET);
      assertThat(answers.succeeded).hasSize(1);
    }
  }

  @Test
  void aRefusedConnectionHadNoEffectAndIsTriedAgainAfterAPause() throws Exception {
    InetSocketAddress nobody;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      nobody = new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort());
    }
    try (SocketDriver<?> driver = driver(nobody, 1, TimeUnit.SECONDS.toNanos(20))) {
      long began = System.nanoTime();
      for (int i = 0; i < 4; i++) {
        answers.one(driver, SET);
      }
      assertThat(System.nanoTime() - began).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(70));
      assertThat(answers.failed).extracting(OperationFailure::code).containsOnly("CONNECT");
      assertThat(answers.failed)
          .extracting(OperationFailure::effect)
          .containsOnly(Effect.NOT_APPLIED);
    }
  }

  @Test
  void noAnswerInTimeIsUnknownAndTheNextOperationHasAConnectionOfItsOwn() throws Exception {
    service.intercept((_, _) -> new FakeHttpServer.Silence());
    try (SocketDriver<?> driver =
        driver(service.address(), 1, TimeUnit.MILLISECONDS.toNanos(200))) {
      answers.one(driver, SET);
      assertThat(answers.failed)
          .containsExactly(
              new OperationFailure("CLIENT_TIMEOUT", Effect.UNKNOWN, "no answer in time"));
      service.intercept((request, fake) -> fake.serve(request));
      answers.one(driver, SET);
      assertThat(answers.succeeded).hasSize(1);
      assertThat(service.http().acceptedConnections()).isEqualTo(2);
    }
  }

  @Test
  void refusalsAreReportedWithTheirCodeAndTheConnectionStays() throws Exception {
    service.intercept((_, _) -> FakeFormService.refuse(503, "NO_LEADER", "not_applied"));
    try (SocketDriver<?> driver = driver(1)) {
      answers.one(driver, SET);
      answers.one(driver, SET);
      assertThat(answers.failed)
          .extracting(OperationFailure::code)
          .containsExactly("NO_LEADER", "NO_LEADER");
      assertThat(service.http().acceptedConnections()).isEqualTo(1);
    }
  }

  @Test
  void aNonHttpResponseIsAFailure() throws Exception {
    service.intercept((_, _) -> new FakeHttpServer.Raw(bytes("220 mail ready\r\n\r\n")));
    try (SocketDriver<?> driver = driver(1)) {
      answers.one(driver, SET);
      assertThat(answers.failed).hasSize(1);
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
